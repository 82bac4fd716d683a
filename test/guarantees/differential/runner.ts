import type { Step, Subscribe } from './program.ts'

/** What a program needs of hearsay or Redis. */
export interface Client {
  /** The listeners are in place when it returns. `ready` is called only if the program awaits it. */
  subscribe(
    topic: string,
    listener: (message: Message) => void,
    gap: (from: number) => void,
  ): Channel
  /** Resolves with the number of receivers. */
  publish(topic: string, message: Message): Promise<number>
  request(to: number, news: News): Promise<unknown>
  handle(handler: (news: News) => void): Promise<unknown>
  write(key: string, value: Stored | undefined): Promise<unknown>
  read(key: string): Stored | undefined | Promise<Stored | undefined>
  /** Resolves when what this process has sent has arrived everywhere, handled or not. */
  sync(): Promise<unknown>
  /** Blocks the event loop. */
  work(durationMs: number): void
  nextTurn(): Promise<unknown>
}

export interface Channel {
  ready(): Promise<unknown>
  loop(): AsyncIterable<unknown>
  end(): Promise<unknown>
}

export interface Stored {
  readonly version: number
  readonly padding: string
}

/** The keys that the sender has written since its last message or request, with their versions. */
export interface News {
  readonly from: number
  readonly written: Readonly<Record<string, number>>
}

export interface Message extends News {
  /** Counts the messages of its publisher, across topics. */
  readonly number: number
  readonly padding: string
  readonly at: unknown
  readonly document: { readonly at?: unknown; toJSON?(): unknown }
}

export interface Published {
  readonly phase: number
  readonly topic: string
  readonly bytes: number
  /** The number of receivers, or why it failed. */
  result: number | string | undefined
}

export interface Subscription extends Subscribe {
  /** The phases in which it began and ended. */
  readonly since: number
  until: number
  /** How many messages each loop has read. */
  readonly read: number[]
}

/** A message, or without a number a gap. */
export interface Heard {
  /** The index in `subscriptions`. */
  readonly subscription: number
  readonly from: number
  readonly number?: number
  readonly bytes?: number
  /** The date that `toJSON` returned looks like the one beside it. */
  readonly isAlike?: boolean
}

/** All that one process did and saw. */
export interface History {
  /** By their number. */
  readonly published: Published[]
  /** By their version. */
  readonly writes: { readonly key: string; readonly isDelete: boolean }[]
  readonly subscriptions: Subscription[]
  readonly heard: Heard[]
  readonly reads: { from: number; key: string; announced: number; version: number | undefined }[]
}

/** Takes the steps of one process, and records its history. */
export class Runner {
  private readonly history: History = {
    published: [],
    writes: [],
    subscriptions: [],
    heard: [],
    reads: [],
  }
  private readonly client: Client
  private readonly self: number
  /** Keeps apart the programs that run one after another on the same processes. */
  private readonly prefix: string
  private readonly ends = new Map<string, (phase: number) => Promise<unknown>>()
  private readonly reading: Promise<unknown>[] = []
  private written: Record<string, number> = {}

  constructor(client: Client, self: number, seed: number) {
    this.client = client
    this.self = self
    this.prefix = `${seed}:`
  }

  async start(): Promise<void> {
    await this.client.handle((news) => this.readWritten(news))
    await this.client.sync()
  }

  async run(phase: number, steps: readonly Step[]): Promise<void> {
    const pending = []
    for (const step of steps) {
      const taken = this.take(phase, step)
      if (!('isAwaited' in step) || step.isAwaited) await taken
      else pending.push(taken)
    }
    await Promise.all(pending)
    // An awaited subscription must hold without any help.
    if (steps.some((step) => step.type !== 'subscribe' || !step.isAwaited)) await this.client.sync()
  }

  async report(): Promise<History> {
    await Promise.all(this.reading.splice(0))
    return this.history
  }

  async stop(): Promise<void> {
    for (const end of this.ends.values()) await end(Number.POSITIVE_INFINITY)
  }

  private async take(phase: number, step: Step): Promise<unknown> {
    switch (step.type) {
      case 'subscribe':
        return this.subscribe(phase, step)
      case 'unsubscribe':
        return this.ends.get(step.topic)?.(phase)
      case 'publish':
        return this.publish({ phase, topic: step.topic, bytes: step.bytes, result: undefined })
      case 'request':
        return this.client.request(step.to, this.news())
      case 'write': {
        const { key, bytes } = step
        const version = this.history.writes.push({ key, isDelete: bytes === undefined }) - 1
        const value = bytes === undefined ? undefined : { version, padding: 'x'.repeat(bytes) }
        this.written[key] = version
        return this.client.write(`${this.prefix}${this.self}${key}`, value)
      }
    }
  }

  private async subscribe(since: number, step: Subscribe): Promise<void> {
    const { client, history } = this
    const read = Array.from({ length: step.loops }, () => 0)
    const record = { ...step, since, until: Number.POSITIVE_INFINITY, read }
    const subscription = history.subscriptions.push(record) - 1
    const listener = (message: Message): void => {
      const { from, number, padding, at, document } = message
      const isAlike = typeof at === typeof document.at && String(at) === String(document.at)
      history.heard.push({ subscription, from, number, bytes: padding.length, isAlike })
      this.readWritten(message)
      if (step.workMs > 0) client.work(step.workMs)
    }
    const gap = (from: number): void => void history.heard.push({ subscription, from })
    const channel = client.subscribe(this.prefix + step.topic, listener, gap)
    const loops = read.map(() => channel.loop()[Symbol.asyncIterator]())
    for (const [index, loop] of loops.entries()) void this.readAll(loop, () => read[index]++)
    this.ends.set(step.topic, async (phase) => {
      record.until = phase
      this.ends.delete(step.topic)
      await Promise.all([channel.end(), ...loops.map(async (loop) => loop.return?.())])
    })
    if (step.isAwaited) await channel.ready()
  }

  private async readAll(loop: AsyncIterator<unknown>, count: () => void): Promise<void> {
    while ((await loop.next()).done !== true) {
      count()
      await this.client.nextTurn()
    }
  }

  private async publish(published: Published): Promise<void> {
    const number = this.history.published.push(published) - 1
    const at = new Date(number)
    const padding = 'x'.repeat(published.bytes)
    const message = { ...this.news(), number, padding, at, document: { toJSON: () => ({ at }) } }
    published.result = await this.client
      .publish(this.prefix + published.topic, message)
      .catch((error: unknown) => String(error))
  }

  private news(): News {
    const { written } = this
    this.written = {}
    return { from: this.self, written }
  }

  private readWritten({ from, written }: News): void {
    for (const [key, announced] of Object.entries(written)) {
      const reading = Promise.resolve(this.client.read(`${this.prefix}${from}${key}`))
      const record = (value: Stored | undefined): void =>
        void this.history.reads.push({ from, key, announced, version: value?.version })
      this.reading.push(reading.then(record))
    }
  }
}
