import { EventEmitter } from 'node:events'
import { HearsayError, type Stop, type Topic } from 'hearsay'
import type { AgentCluster, AgentNode, Peers } from '../../src/daemon/network/links.ts'

const self = { name: 'self', host: '127.0.0.1', port: 7_946, meta: {} }
/** Topics and questions without a network: it remembers what it was given. */
export class FakeCluster implements AgentCluster {
  readonly self = self
  readonly members = [self]
  readonly published: (readonly [topic: string, data: unknown])[] = []
  readonly asked: unknown[] = []
  /** Thrown by the next question. */
  failure: HearsayError | undefined
  answer: unknown = { left: 3 }
  /** Nobody else is there. */
  readonly peers: Peers = { names: [], ask: async () => undefined, answer: () => undefined }

  private readonly emitter = new EventEmitter().setMaxListeners(0)

  topic<Data>(name: string): Topic<Data> {
    if (name.startsWith('hearsay:')) throw new HearsayError('ERR_NAME', 'One clear sentence.')
    const topic: Pick<Topic<Data>, 'on' | 'publish' | 'subscribe'> = {
      publish: async (data) => {
        this.published.push([name, data])
        return { receivers: 2 }
      },
      subscribe: (listener) => this.listen(`message ${name}`, listener),
      on: (_gap, listener) => this.listen(`gap ${name}`, listener),
    }
    return topic as Topic<Data>
  }

  /** Somebody else publishes. */
  deliver(topic: string, data: unknown): void {
    this.emitter.emit(`message ${topic}`, data, { from: 'api-1' })
  }

  miss(topic: string): void {
    this.emitter.emit(`gap ${topic}`, { from: 'api-1', reason: 'failed' })
  }

  /** Resolves when so many listen. */
  async listeners(topic: string, count: number): Promise<void> {
    while (this.emitter.listenerCount(`message ${topic}`) !== count) {
      await new Promise((resolve) => setImmediate(resolve))
    }
  }

  private listen(name: string, listener: (...given: never[]) => unknown): Stop {
    const heard = (...given: unknown[]) => void listener(...(given as never[]))
    this.emitter.on(name, heard)
    const stop = () => void this.emitter.off(name, heard)
    return Object.assign(stop, { [Symbol.dispose]: stop })
  }

  async ask(...asked: unknown[]): Promise<never> {
    this.asked.push(asked.slice(0, 3))
    const { signal } = asked[3] as { readonly signal: AbortSignal }
    if (this.answer === 'never') {
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
      throw new HearsayError('ERR_ABORTED', 'One clear sentence.')
    }
    if (this.failure !== undefined) throw this.failure
    return this.answer as never
  }

  owner = () => self
  readonly entries = [{ member: 'self', id: 'handles:stock', value: true as unknown }]
  readonly lostLinks = new Set<string>()
  readonly node: AgentNode = {
    drain: async () => {},
    localFailure: () => undefined,
    isLost: (name) => this.lostLinks.has(name),
    state: { list: (prefix) => this.entries.filter(({ id }) => id.startsWith(prefix)) },
  }
  stats = () => ({
    members: 1,
    lagMs: 0,
    links: [],
    topics: [{ name: 'prices', listeners: 1, published: 2, received: 2, gaps: 0 }],
    handlers: ['stock'],
    asked: 0,
    handled: 0,
  })
}
