import { Buffer } from 'node:buffer'
import { linkLimits, type Publication } from '@hearsay/memberlist/links'
import { fillsRun, RunBuilder } from '../../codec/runs.ts'
import { encodePiece, encodeValue, type Piece } from '../../codec/values.ts'
import { HearsayError } from '../../common/errors.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { KeepAlive } from '../lifecycle/keep-alive.ts'

/** The result of `publish`. */
export interface Published {
  /**
   * The number of processes that subscribe to the topic. This process is not counted if the message
   * was published with `self: false`.
   */
  readonly receivers: number
}

export interface OutboxHost {
  readonly clock: Clock
  /** The maximum size of a message. */
  readonly messageBytes: number
  /** Sends the publications to the other processes. */
  send(publications: readonly Publication[]): void
  isSubscribed(topic: string): boolean
  /**
   * Whether the topic's messages need no ordering relative to the application's messages. That is
   * true of the topic for member state, for example, but not of the adapters' topics.
   */
  isIndependent(topic: string): boolean
  /**
   * Returns the number of processes that may be subscribed to the topic, but whose list of
   * subscriptions has not reached us yet.
   */
  unknownReceivers(topic: string): number
  /** Delivers the publication to this process's own subscribers. */
  deliver(publication: Publication, done: (receivers: number) => void): void
}

/** Consecutive messages of one topic that are sent together, and share one promise. */
class OutgoingRun extends RunBuilder implements Publication {
  readonly topic: string
  /** Whether the messages are also delivered to this process. */
  readonly self: boolean
  readonly headers: string | undefined
  isIndependent = false
  readonly published: Promise<Published>
  private readonly host: OutboxHost
  private readonly keepAlive: KeepAlive
  private resolve: ((published: Published) => void) | undefined
  private receivers: number | undefined

  constructor(
    topic: string,
    self: boolean,
    headers: string | undefined,
    host: OutboxHost,
    keepAlive: KeepAlive,
  ) {
    super()
    this.host = host
    this.topic = topic
    this.self = self
    this.headers = headers
    this.keepAlive = keepAlive
    this.published = new Promise((resolve) => (this.resolve = resolve))
    keepAlive.began()
  }

  settle(receivers: number): void {
    this.tally(receivers + this.host.unknownReceivers(this.topic))
  }

  /**
   * Adds to the receiver count. It is called once for the peers and once for this process, and the
   * second call resolves the promise.
   */
  tally(receivers: number): void {
    if (this.receivers === undefined) {
      this.receivers = receivers
      return
    }
    this.keepAlive.finished()
    this.resolve?.({ receivers: this.receivers + receivers })
  }
}

/**
 * Batches outgoing messages. The first message in a turn of the event loop is sent immediately.
 * Later messages in that turn are collected in order, and sent together in batches. This process
 * receives its own messages at the end of the turn. The outbox never holds more than the
 * application publishes in one turn.
 */
export class Outbox {
  private readonly host: OutboxHost
  private readonly keepAlive: KeepAlive
  /** The batches that have not been sent yet. Messages are only appended to the last one. */
  private collected: OutgoingRun[] = []
  /** The batches that were sent to the peers in this turn. */
  private sent: OutgoingRun[] = []
  private hasCollected = false
  private isEnding = false

  constructor(host: OutboxHost, keepAlive: KeepAlive) {
    this.host = host
    this.keepAlive = keepAlive
  }

  /** @throws HearsayError ERR_DATA, ERR_TOO_LARGE; nothing is published then */
  add(topic: string, value: unknown, self: boolean, headers?: string): Promise<Published> {
    const piece = encodePiece(value)
    const limit = this.host.messageBytes
    if ('data' in piece) checkSize(piece.data.length, limit)
    // Count the bytes only if the text could exceed the limit. A UTF-16 code unit needs at most
    // three bytes.
    else if (piece.text.length * 3 > limit) checkSize(Buffer.byteLength(piece.text), limit)
    if (!self || !fillsRun(piece)) return this.append(topic, piece, self, headers)
    // A batch refers to a large byte array without copying it. The links copy it immediately, but
    // local subscribers read it only at the end of the turn. The application may have changed it by
    // then, so make a copy for them.
    const hasLocalSubscriber = this.host.isSubscribed(topic)
    return this.append(
      topic,
      hasLocalSubscriber ? encodeValue(value) : piece,
      hasLocalSubscriber,
      headers,
    )
  }

  /**
   * Sends all pending messages, and turns off batching for later ones, because the event loop may
   * not run again.
   */
  end(): void {
    this.isEnding = true
    this.flush()
  }

  private append(
    topic: string,
    piece: Piece,
    self: boolean,
    headers: string | undefined,
  ): Promise<Published> {
    const last = this.collected.at(-1)
    const isContinued =
      last?.topic === topic && last.self === self && last.headers === headers && last.takes(piece)
    const run = isContinued ? last : this.open(topic, self, headers)
    run.add(piece)
    if (this.sent.length === 0 || this.isEnding || run.isFull) this.sendCollected()
    else this.collect()
    return run.published
  }

  private open(topic: string, self: boolean, headers: string | undefined): OutgoingRun {
    const run = new OutgoingRun(topic, self, headers, this.host, this.keepAlive)
    run.isIndependent = this.host.isIndependent(topic)
    this.collected.push(run)
    return run
  }

  private collect(): void {
    // A TLS socket performs only one write per turn. Send the first collected messages in a
    // microtask, so that they can still be part of that write. The end of the turn would be too
    // late.
    if (!this.hasCollected) void Promise.resolve().then(this.sendCollected)
    this.hasCollected = true
  }

  readonly sendCollected = (): void => {
    const runs = this.collected
    if (runs.length === 0) return
    this.collected = []
    if (this.sent.length === 0) this.host.clock.defer(this.flush)
    for (const run of runs) {
      run.finish()
      this.sent.push(run)
    }
    this.host.send(runs)
  }

  /**
   * Runs at the end of the turn. Sends the remaining messages, and delivers this turn's messages
   * locally.
   */
  private readonly flush = (): void => {
    this.sendCollected()
    this.hasCollected = false
    const { sent } = this
    this.sent = []
    for (const run of sent) {
      if (run.self) this.host.deliver(run, (receivers) => run.tally(receivers))
      else run.tally(0)
    }
  }
}

function checkSize(bytes: number, limit: number): void {
  if (bytes <= limit) return
  const where = limit < linkLimits.publicationBytes ? ' with a heap of this size' : ''
  throw new HearsayError(
    'ERR_TOO_LARGE',
    `The message has ${bytes} bytes, but the limit is ${limit}${where}. Nothing was sent. ` +
      'Split it, or store it elsewhere and publish a reference.',
  )
}
