import { rmSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { Agent, hearsayOf, root, run, untilNone } from '../../support/index.ts'
import { type Event, nameOf } from './history.ts'
import { envOf, Replica } from './replica.ts'

/** An agent, and a client that uses it while it is ready. */
export class AgentReplica extends Replica {
  protected readonly process: Agent
  private isStopping = false
  private working = Promise.resolve()

  constructor(id: string, history: Event[], checkout: string, join: string[], data?: string) {
    super(id, history)
    // The last release refuses today's format, so a rollback starts it without the store's folder.
    if (data !== undefined && checkout !== root) {
      rmSync(`${data}/${nameOf(id)}/kv`, { recursive: true, force: true })
    }
    const flags = [
      ...['--name', nameOf(id), ...join.flatMap((address) => ['--join', address])],
      ...(data === undefined ? [] : ['--data-dir', `${data}/${nameOf(id)}`]),
    ]
    this.process = new Agent(flags, { name: id, hearsay: hearsayOf(checkout), env: envOf(history) })
  }

  async start() {
    this.gossip = (await this.process.ready()).gossip
    await untilNone(async () => {
      const { ok, text } = await this.call('GET', '/readyz')
      return ok ? [] : [`${this.id} is not ready: ${text}`]
    })
    await this.subscribe()
    // The work that is then missing fails the deploy.
    this.working = this.work().catch((error) => {
      this.process.stderr += `The client failed: ${error}\n`
    })
  }

  override async stop() {
    this.isStopping = true
    await this.working
    await super.stop()
  }

  /** Today's `kv export` must work against the agents of the last release too. */
  async contents() {
    const stdout = await run([...hearsayOf(), 'kv', 'export', '--http', this.process.http])
    const lines = stdout
      .trim()
      .split('\n')
      .slice(1, -1)
      .map((line) => JSON.parse(line))
    return Object.fromEntries(lines.map(({ key, base64 }) => [key, atob(base64)]))
  }

  missingWork(recent: Event[], peers: string[]) {
    return [...this.lacks(recent, 'deleted'), ...this.lacks(recent, 'heard', peers)]
  }

  private async subscribe() {
    const response = await this.process.fetch('/v1/topics/news')
    if (!response.ok) throw new Error(`${this.id} refused to subscribe: ${await response.text()}`)
    this.record({ type: 'subscribed' })
    createInterface({ input: Readable.fromWeb(response.body) })
      // The stream breaks when the agent ends.
      .on('error', () => {})
      .on('line', (line) => {
        if (!line.startsWith('data: ')) return
        const { event, from, data } = JSON.parse(line.slice('data: '.length))
        this.record(event === 'gap' ? { type: 'gap', from } : { type: 'heard', ...data })
      })
  }

  private async work() {
    for (let number = 1; !this.isStopping; number++) {
      const message = JSON.stringify({ from: this.id, number })
      const { ok, text } = await this.call('POST', '/v1/topics/news', message)
      if (!ok) throw new Error(text)
      this.record({ type: 'published', number })
      const key = `${this.id}/${number}`
      const path = `/v1/kv/${key}?acks=1&timeout=2s`
      if ((await this.call('PUT', path, key)).ok) this.record({ type: 'stored', key })
      if (number % 3 === 0) {
        this.record({ type: 'deleting', key })
        if ((await this.call('DELETE', path)).ok) this.record({ type: 'deleted', key })
      }
      await sleep(100)
    }
  }

  private async call(method: string, path: string, body?: string) {
    const signal = AbortSignal.timeout(60_000)
    const response = await this.process.fetch(path, { method, body, signal })
    return { ok: response.ok, text: await response.text() }
  }
}
