import { Buffer } from 'node:buffer'
import { linkLimits, type Publication } from '@hearsay/memberlist/internal'
import { fillsRun, RunBuilder } from '../codec/runs.ts'
import { encodePiece, encodeValue, type Piece } from '../codec/values.ts'
import { HearsayError } from '../common/errors.ts'
import type { Clock } from '../runtime/runtime.ts'
import type { KeepAlive } from './keep-alive.ts'

/** The result of `publish`. */
export interface Published {
  /** How many processes listen. */
  readonly receivers: number
}

export interface OutboxHost {
  readonly clock: Clock
  /** To the others. */
  send(batches: readonly Batch[]): void
  isSubscribed(topic: string): boolean
  /** To this process. */
  deliver(batch: Batch): void
}

/** Messages of one topic that travel together. */
export interface Batch {
  readonly topic: string
  /** Whether this process should get them, too. */
  readonly self: boolean
  readonly run: RunBuilder
  publication: Publication
  readonly published: Promise<Published>
  /** Is told how many listen: once for the others, and once for this process. */
  readonly settled: (receivers: number) => void
}

const UNFINISHED: Publication = { count: 0, form: 0, data: new Uint8Array(0) }

/**
 * The first message in a turn of the event loop goes to the others at once. Those after it are
 * collected by topic, so that they are encoded once and written once to each peer. This process gets
 * its own when the turn ends. Bound: what the application publishes in one turn.
 */
export class Outbox {
  private readonly host: OutboxHost
  private readonly keepAlive: KeepAlive
  private collecting = new Map<string, Batch>()
  /** What went to the others in this turn. */
  private sent: Batch[] = []
  private hasCollected = false
  private isEnding = false

  constructor(host: OutboxHost, keepAlive: KeepAlive) {
    this.host = host
    this.keepAlive = keepAlive
  }

  /** @throws HearsayError ERR_DATA, ERR_TOO_LARGE; nothing is published then */
  add(topic: string, value: unknown, self: boolean): Promise<Published> {
    const piece = encodePiece(value)
    if ('data' in piece) checkSize(piece.data.length)
    // No character takes more than three bytes.
    else if (piece.text.length * 3 > linkLimits.publicationBytes)
      checkSize(Buffer.byteLength(piece.text))
    if (!self || !fillsRun(piece)) return this.append(topic, piece, self)
    // The links copy the bytes at once, but this process would read them only after this turn.
    const isHeardHere = this.host.isSubscribed(topic)
    return this.append(topic, isHeardHere ? encodeValue(value) : piece, isHeardHere)
  }

  private append(topic: string, piece: Piece, self: boolean): Promise<Published> {
    const open = this.collecting.get(topic)
    const batch = open?.self === self && open.run.takes(piece) ? open : this.begin(topic, self)
    if (open !== undefined && open !== batch) this.close(open)
    batch.run.add(piece)
    if (this.sent.length === 0 || this.isEnding || batch.run.isFull) this.close(batch)
    else if (open !== batch) this.collect(batch)
    return batch.published
  }

  /** There may be no other turn: sends what waits, and at once what listeners publish because of it. */
  end(): void {
    this.isEnding = true
    this.flush()
  }

  private collect(batch: Batch): void {
    // TLS takes one write in a turn. What the running code publishes can still be part of it.
    if (!this.hasCollected) void Promise.resolve().then(this.sendCollected)
    this.hasCollected = true
    this.collecting.set(batch.topic, batch)
  }

  private readonly sendCollected = (): void => {
    if (this.collecting.size === 0) return
    const batches = [...this.collecting.values()]
    this.collecting = new Map()
    this.send(batches)
  }

  /** Ends the turn. */
  private readonly flush = (): void => {
    this.sendCollected()
    this.hasCollected = false
    const { sent } = this
    this.sent = []
    for (const batch of sent) {
      if (batch.self) this.host.deliver(batch)
      else batch.settled(0)
    }
  }

  private begin(topic: string, self: boolean): Batch {
    let settle: (published: Published) => void
    const published = new Promise<Published>((resolve) => (settle = resolve))
    let first: number | undefined
    const settled = (receivers: number): void => {
      if (first === undefined) first = receivers
      else {
        this.keepAlive.finished()
        settle({ receivers: first + receivers })
      }
    }
    this.keepAlive.began()
    return { topic, self, run: new RunBuilder(), publication: UNFINISHED, published, settled }
  }

  private close(batch: Batch): void {
    this.collecting.delete(batch.topic)
    this.send([batch])
  }

  private send(batches: readonly Batch[]): void {
    if (this.sent.length === 0) this.host.clock.defer(this.flush)
    for (const batch of batches) {
      batch.publication = batch.run.finish()
      this.sent.push(batch)
    }
    this.host.send(batches)
  }
}

function checkSize(bytes: number): void {
  const limit = linkLimits.publicationBytes
  if (bytes <= limit) return
  throw new HearsayError(
    'ERR_TOO_LARGE',
    `The message has ${bytes} bytes, and a topic takes up to ${limit}. Nothing was sent. ` +
      'Split it, or send where it can be fetched.',
  )
}
