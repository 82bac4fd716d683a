import type { Cluster } from '../../cluster.ts'
import { decodeOne, encodeOne } from '../../codec/values.ts'
import { type Stop, stopOf } from '../../common/emitter.ts'
import { HearsayError } from '../../common/errors.ts'
import type { Topic } from '../../topics/topic.ts'
import { internalsOf } from '../support/internals.ts'
import { asJson } from './as-json.ts'

/** A piece of a message that is too large for a topic. */
interface Part {
  readonly form: number
  readonly bytes: Uint8Array
  /** Pieces that still follow. */
  readonly left: number
}

const PART_BYTES = 512 * 1_024
/** As much as a process keeps for those who are behind. */
const MAX_BYTES = 16 * 1_024 * 1_024

/**
 * A topic for host packages. It takes messages up to 16 MiB, and every value that their own
 * transport takes.
 */
export class Channel<Message extends object> {
  private readonly cluster: Cluster
  private readonly topic: Topic<Message | Part>
  /** The pieces of large messages that have arrived, by sender. */
  private readonly parts = new Map<string, Uint8Array[]>()

  constructor(cluster: Cluster, name: string) {
    this.cluster = cluster
    this.topic = internalsOf(cluster).topic(name)
  }

  /**
   * @param options.self whether this process gets it, too
   * @returns false: it is too large
   */
  send(message: Message, options: { readonly self?: boolean } = {}): boolean {
    try {
      this.topic.send(message, options)
    } catch (error) {
      const code = error instanceof HearsayError ? error.code : undefined
      if (code === 'ERR_DATA') return this.send(asJson(message) as Message, options)
      if (code === 'ERR_TOO_LARGE') return this.sendParts(message, options)
      if (code !== 'ERR_CLOSED') throw error
    }
    return true
  }

  /** @param missed called when a message may have been missed */
  hear(listener: (message: Message) => void, missed: () => void = () => undefined): Stop {
    const stops = [
      this.topic.subscribe((message, { from }) => {
        const whole = 'left' in message ? this.join(from, message) : message
        if (whole !== undefined) listener(whole)
      }),
      this.topic.on('gap', ({ from }) => {
        this.parts.delete(from)
        missed()
      }),
    ]
    return stopOf(() => {
      for (const stop of stops) stop()
    })
  }

  private sendParts(message: Message, options: { readonly self?: boolean }): boolean {
    const { form, data } = encodeOne(message)
    if (data.length > MAX_BYTES) {
      internalsOf(this.cluster).warn(
        `A message of ${data.length} bytes did not reach the other processes: ${this.topic.name} takes up to ${MAX_BYTES}.`,
      )
      return false
    }
    for (let at = 0; at < data.length; at += PART_BYTES) {
      const left = Math.ceil((data.length - at) / PART_BYTES) - 1
      this.topic.send({ form, bytes: data.subarray(at, at + PART_BYTES), left }, options)
    }
    return true
  }

  private join(from: string, { form, bytes, left }: Part): Message | undefined {
    const parts = this.parts.get(from) ?? []
    this.parts.set(from, parts)
    parts.push(bytes)
    if (left > 0 && parts.length * PART_BYTES < MAX_BYTES) return undefined
    this.parts.delete(from)
    return decodeOne({ form, data: Buffer.concat(parts) }) as Message | undefined
  }
}
