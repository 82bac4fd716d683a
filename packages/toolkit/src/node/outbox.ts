import { Buffer } from 'node:buffer'
import { linkLimits, type Publication } from '@hearsay/memberlist/internal'
import { encodeValue, JSON_VALUES } from '../codec/values.ts'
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
  /** To the others. `settled` is told how many listen, once their connections took it. */
  send(topic: string, publication: Publication, settled: (receivers: number) => void): void
  /** To this process. False: it does not listen. */
  deliver(topic: string, publication: Publication): boolean
}

/** Messages of one topic that travel together. */
interface Batch {
  readonly topic: string
  /** Whether this process should get them, too. */
  readonly self: boolean
  /** JSON of the values, without the outer brackets. */
  text: string
  count: number
  readonly published: Promise<Published>
  /** Called twice: for the others, and for this process. */
  readonly reached: (receivers: number) => void
}

/**
 * The first message in a turn of the event loop goes to the others at once. Those after it are
 * collected by topic, so that they are encoded once and written once to each peer. This process gets
 * its own when the turn ends. Bound: what the application publishes in one turn.
 */
export class Outbox {
  private readonly host: OutboxHost
  private readonly keepAlive: KeepAlive
  private readonly collecting = new Map<string, Batch>()
  /** What went to the others in this turn. */
  private sent: { readonly batch: Batch; readonly publication: Publication }[] = []
  private isEnding = false

  constructor(host: OutboxHost, keepAlive: KeepAlive) {
    this.host = host
    this.keepAlive = keepAlive
  }

  /** @throws HearsayError ERR_DATA, ERR_TOO_LARGE; nothing is published then */
  add(topic: string, value: unknown, self: boolean): Promise<Published> {
    const encoded = encodeValue(value)
    if (encoded.form !== JSON_VALUES) {
      const { form, data } = encoded
      checkSize(data.length)
      this.close(topic)
      return this.send(this.begin(topic, self, ''), { count: 1, form, data })
    }
    const { text } = encoded
    // No character takes more than three bytes.
    if (text.length * 3 > linkLimits.publicationBytes) checkSize(Buffer.byteLength(text))
    if (this.sent.length === 0 || this.isEnding) return this.send(this.begin(topic, self, text))
    let batch = this.collecting.get(topic)
    if (batch?.self === self) {
      batch.text += `,${text}`
      batch.count++
    } else {
      this.close(topic)
      batch = this.begin(topic, self, text)
      this.collecting.set(topic, batch)
    }
    if (batch.text.length >= linkLimits.runBytes) this.close(topic)
    return batch.published
  }

  /** There may be no other turn: sends what waits, and at once what listeners publish because of it. */
  end(): void {
    this.isEnding = true
    this.flush()
  }

  /** Ends the turn. */
  private readonly flush = (): void => {
    for (const topic of this.collecting.keys()) this.close(topic)
    const { sent } = this
    this.sent = []
    for (const { batch, publication } of sent) {
      batch.reached(batch.self && this.host.deliver(batch.topic, publication) ? 1 : 0)
    }
  }

  private begin(topic: string, self: boolean, text: string): Batch {
    let settle: (published: Published) => void
    const published = new Promise<Published>((resolve) => (settle = resolve))
    let first: number | undefined
    const reached = (receivers: number): void => {
      if (first === undefined) first = receivers
      else {
        this.keepAlive.finished()
        settle({ receivers: first + receivers })
      }
    }
    this.keepAlive.began()
    return { topic, self, text, count: 1, published, reached }
  }

  private close(topic: string): void {
    const batch = this.collecting.get(topic)
    if (batch === undefined) return
    this.collecting.delete(topic)
    void this.send(batch)
  }

  private send(batch: Batch, publication = asJson(batch)): Promise<Published> {
    this.host.send(batch.topic, publication, batch.reached)
    if (this.sent.push({ batch, publication }) === 1) this.host.clock.defer(this.flush)
    return batch.published
  }
}

function asJson({ count, text }: Batch): Publication {
  return { count, form: JSON_VALUES, data: Buffer.from(`[${text}]`) }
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
