import type { GapReason } from '@hearsay/memberlist/internal'
import { checkOptionsOf } from '../common/checks.ts'
import { checkEvent, checkFunction, Emitter, type Stop, stopOf } from '../common/emitter.ts'
import type { Published } from '../node/outbox.ts'

/** Where a message came from. */
export interface Delivery {
  /** Name of the member that published it. */
  readonly from: string
}

export interface Gap {
  /** Name of the member whose messages may be missing. */
  readonly from: string
  readonly reason: GapReason
}

/** What a reader of an iterator gets. */
export interface Message<Data> extends Delivery {
  readonly data: Data
}

/** Figures on a topic at this process, since it joined. */
export interface TopicStats {
  readonly name: string
  /** Listeners of this process now. */
  readonly listeners: number
  /** The number of messages that it published and received. */
  readonly published: number
  readonly received: number
  /** How often messages may have been missed. */
  readonly gaps: number
}

/** What a topic needs of its cluster. */
export interface TopicHost {
  publish(topic: string, data: unknown, self: boolean): Promise<Published>
  /** Called when the first listener subscribes, and when the last one ends. */
  setListening(topic: string, isListening: boolean): void
  failed(what: string, error: unknown): void
}

/** How many messages may wait for a slow `for await` loop. */
const MAX_WAITING = 10_000

/**
 * Tells everyone. Every process that subscribes gets every message of a publisher in order, or a
 * `gap` event if it may have missed some. Nothing is kept for later subscribers.
 */
export class Topic<Data> {
  readonly name: string
  private readonly host: TopicHost
  private readonly listeners: Emitter<[data: Data, delivery: Delivery]>
  private readonly gaps: Emitter<[gap: Gap]>
  private readonly readers = new Set<() => void>()
  private published = 0
  private received = 0
  private gapsTold = 0

  constructor(name: string, host: TopicHost) {
    this.name = name
    this.host = host
    this.listeners = new Emitter((error) => {
      host.failed(`A listener of the topic "${name}"`, error)
    })
    this.gaps = new Emitter((error) => {
      host.failed(`A listener for gaps of the topic "${name}"`, error)
    })
  }

  /**
   * Sends it to every process that subscribes, this one included. Resolves with the number of
   * receivers once each connection has taken it. A process that does not keep up can delay that by
   * a second, once.
   * @throws HearsayError ERR_DATA, ERR_TOO_LARGE, ERR_CLOSED; nothing was sent then
   */
  async publish(
    data: Data,
    options?: { readonly self?: boolean },
  ): Promise<{ readonly receivers: number }> {
    if (options !== undefined) checkOptionsOf('publish', options, 'self')
    const publishing = this.host.publish(this.name, data, options?.self ?? true)
    this.published++
    return await publishing
  }

  /**
   * @internal Like `publish`, but only to the others. Throws at once, and does not report
   * receivers.
   */
  send(data: Data, { self = false } = {}): void {
    void this.host.publish(this.name, data, self)
    this.published++
  }

  /**
   * Calls the listener for each message, until the returned function is called or the signal
   * aborts. Keeps the process alive.
   */
  subscribe(
    listener: (data: Data, delivery: Delivery) => unknown,
    options: { readonly signal?: AbortSignal } = {},
  ): Stop {
    checkFunction(listener)
    checkOptionsOf('subscribe', options, 'signal')
    if (this.listeners.size === 0) this.host.setListening(this.name, true)
    const end = this.listeners.add(listener)
    return stopOf(() => {
      if (end() && this.listeners.size === 0) this.host.setListening(this.name, false)
    }, options.signal)
  }

  /** `gap` means that messages may have been missed: reload whatever you built from this topic. */
  on(event: 'gap', listener: (gap: Gap) => unknown): Stop {
    checkEvent(event, 'gap')
    return stopOf(this.gaps.add(listener))
  }

  /**
   * One message at a time, until this process leaves. If the loop falls more than 10,000 messages
   * behind, it gets a `gap` and continues.
   */
  [Symbol.asyncIterator](): AsyncIterableIterator<Message<Data>> {
    const waiting: Message<Data>[] = []
    let wake: () => void = () => undefined
    let isOver = false
    const stop = this.subscribe((data, { from }) => {
      if (waiting.length >= MAX_WAITING) {
        const missed = new Set(waiting.splice(0).map((message) => message.from))
        for (const publisher of missed) this.missed({ from: publisher, reason: 'missed' })
      }
      waiting.push({ data, from })
      wake()
    })
    const end = (): void => {
      isOver = true
      this.readers.delete(end)
      stop()
      wake()
    }
    this.readers.add(end)
    const take = async (): Promise<IteratorResult<Message<Data>, undefined>> => {
      while (waiting.length === 0 && !isOver) await new Promise<void>((resolve) => (wake = resolve))
      const value = waiting.shift()
      return value === undefined ? { done: true, value: undefined } : { done: false, value }
    }
    // Who asks ahead gets the messages in order.
    let taken: ReturnType<typeof take> | undefined
    const next = (): ReturnType<typeof take> => (taken = taken?.then(take) ?? take())
    const finish = (): Promise<IteratorResult<Message<Data>, undefined>> => {
      waiting.length = 0
      end()
      return Promise.resolve({ done: true, value: undefined })
    }
    const iterator = { next, return: finish, [Symbol.asyncIterator]: () => iterator }
    return iterator
  }

  /** @internal This process has left. */
  end(): void {
    for (const end of [...this.readers]) end()
  }

  /** @internal Somebody listens here, or would. */
  get isInUse(): boolean {
    return this.listeners.size + this.gaps.size > 0
  }

  /** @internal */
  stats(): TopicStats {
    const { name, published, received, gapsTold: gaps } = this
    return { name, listeners: this.listeners.size, published, received, gaps }
  }

  /** @internal */
  deliver(data: Data, from: string): void {
    this.received++
    this.listeners.emit(data, { from })
  }

  /** @internal */
  missed(gap: Gap): void {
    this.gapsTold++
    this.gaps.emit(gap)
  }
}
