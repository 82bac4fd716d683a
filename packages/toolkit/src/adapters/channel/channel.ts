import type { Cluster } from '../../cluster.ts'
import { decodeOne, encodeOne } from '../../codec/values.ts'
import { type Stop, stopOf } from '../../common/emitter.ts'
import { HearsayError } from '../../common/errors.ts'
import { bytes, fields, integer } from '../../common/shapes.ts'
import type { Topic } from '../../topics/topic.ts'
import { attempt } from '../support/attempt.ts'
import { internalsOf } from '../support/internals.ts'
import { fitName } from '../support/names.ts'
import { asJson } from './as-json.ts'

/** A piece of a message that is too large for a topic. */
interface Part {
  readonly form: number
  readonly bytes: Uint8Array
  /** Pieces that still follow. */
  readonly left: number
}

const isPart = fields<Part>({ form: integer, bytes, left: integer })
const isObject = fields({})

export interface SendOptions {
  /** Whether this process gets the message, too. */
  readonly self?: boolean
  /** Refuses a value that would arrive changed, such as a `Map`, and leaves the rest to the caller. */
  readonly exact?: boolean
}

const PART_BYTES = 512 * 1_024
/** As much as a process keeps for those who are behind. */
const MAX_BYTES = 16 * 1_024 * 1_024
/** A server that shuts down may send a message for each of its clients, and one warning is enough. */
const warnedOfLeaving = new WeakSet<Cluster>()

/**
 * A topic for host packages. It takes any name, messages up to 16 MiB, and every value that their
 * own transport takes.
 */
export class Channel<Message extends object> {
  private readonly cluster: Cluster
  private readonly topic: Topic<Message | Part>

  constructor(cluster: Cluster, name: string) {
    this.cluster = cluster
    this.topic = internalsOf(cluster).topic(fitName(name))
  }

  /**
   * Never throws, because hosts call it where an exception would end the process.
   * @returns false if the message is too large or cannot be encoded
   */
  send(message: Message, { self = false, exact = false }: SendOptions = {}): boolean {
    try {
      try {
        this.sendWhole(message, self)
      } catch (error) {
        if (exact || codeOf(error) !== 'ERR_DATA') throw error
        this.sendWhole((attempt(() => asJson(message)) ?? message) as Message, self)
      }
      return true
    } catch (error) {
      const isClosed = codeOf(error) === 'ERR_CLOSED'
      if (isClosed ? !warnedOfLeaving.has(this.cluster) : !exact) this.warn(error)
      if (isClosed) warnedOfLeaving.add(this.cluster)
      return isClosed
    }
  }

  /** @param missed called when a message may have been missed */
  hear(listener: (message: Message) => void, missed: () => void = () => undefined): Stop {
    const { node } = internalsOf(this.cluster)
    // Nobody could catch an error here, and `send` warns that this process has left.
    if (node.isClosed) return stopOf(() => undefined)
    const partsBySender = new Map<string, Uint8Array[]>()
    const collect = (from: string, { form, bytes: piece, left }: Part): void => {
      const parts = partsBySender.get(from) ?? []
      partsBySender.set(from, parts)
      parts.push(piece)
      if (left > 0 && parts.length * PART_BYTES < MAX_BYTES) return
      partsBySender.delete(from)
      const whole = decodeOne({ form, data: Buffer.concat(parts) }) as Message | undefined
      if (whole === undefined) missed()
      else listener(whole)
    }
    const stops = [
      this.topic.subscribe((message, { from }) => {
        if (isObject(message) && isWhole(message)) listener(message as Message)
        else if (isPart(message)) collect(from, message)
        else node.countMalformed()
      }),
      this.topic.on('gap', ({ from }) => {
        partsBySender.delete(from)
        missed()
      }),
    ]
    return stopOf(() => {
      for (const stop of stops) stop()
    })
  }

  private sendWhole(message: Message, self: boolean): void {
    try {
      this.topic.send(message, { self })
    } catch (error) {
      if (codeOf(error) !== 'ERR_TOO_LARGE') throw error
      this.sendParts(message, self)
    }
  }

  private sendParts(message: Message, self: boolean): void {
    const { form, data } = encodeOne(message)
    if (data.length > MAX_BYTES) {
      const text = `It has ${data.length} bytes, and the limit is ${MAX_BYTES}.`
      throw new HearsayError('ERR_TOO_LARGE', text)
    }
    for (let at = 0; at < data.length; at += PART_BYTES) {
      const left = Math.ceil((data.length - at) / PART_BYTES) - 1
      this.topic.send({ form, bytes: data.subarray(at, at + PART_BYTES), left }, { self })
    }
  }

  private warn(error: unknown): void {
    const reason = error instanceof Error ? error.message : 'It cannot be encoded.'
    internalsOf(this.cluster).warn(
      `A message on ${JSON.stringify(this.topic.name)} did not reach the other processes. ${reason}`,
    )
  }
}

/** mqemitter's users choose the fields of their messages, but each of those also has a `topic`. */
function isWhole(message: object): boolean {
  return !('left' in message) || 'topic' in message
}

function codeOf(error: unknown): string | undefined {
  return error instanceof HearsayError ? error.code : undefined
}
