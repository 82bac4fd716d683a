import type { Engine } from '@hearsay/memberlist/engine'
import { asBuffer, EMPTY } from '@hearsay/memberlist/wire'

/** The member on which a simulated application runs. */
export interface Base {
  readonly index: number
  readonly now: number
  readonly running: Engine
}

/** The list of user messages that the applications of all members share. */
export interface Spreading {
  readonly now: number
  readonly userMessages: readonly UserMessage[]
}

/** The minimum size of a user message. Its header has the kind and the id. */
const HEADER_BYTES = 7
const MESSAGE = 1

/** A user message that must spread from one member to all others. */
export interface UserMessage {
  readonly id: number
  readonly from: number
  readonly at: number
  readonly bytes: number
  /**
   * For each member, which of its processes was running when the message was sent. Processes are
   * numbered from 1, and 0 means that the member was down or had left.
   */
  readonly audience: Int32Array
  /** When each member first received the message, or NaN if it has not received it yet. */
  readonly reachedAt: Float64Array
}

/**
 * A typical application that spreads messages with memberlist. memberlist itself guarantees little:
 * only the sender of a broadcast gossips it, a limited number of times. So, as in Serf, each member
 * relays a message that it gets for the first time. And as in the Go example, the next push/pull
 * delivers the messages that a member has missed. Together, these two mechanisms reach every member
 * that keeps running.
 *
 * Memory use is bounded by the number of messages in the scenario.
 */
export class MessageApplication {
  private readonly world: Spreading
  private readonly member: Base
  /** The ids of the messages that this member has, in order of arrival. */
  private readonly seen = new Set<number>()
  private noted: Uint8Array[] = []

  constructor(world: Spreading, member: Base) {
    this.world = world
    this.member = member
  }

  received(bytes: Uint8Array): void {
    this.noted.push(bytes)
  }

  act(): void {
    for (const bytes of this.noted.splice(0)) this.takeBytes(bytes)
  }

  /** Encodes the ids of all messages that this member has, for a push/pull. */
  localState(): Uint8Array {
    if (this.seen.size === 0) return EMPTY
    const bytes = new Uint8Array(this.seen.size * 4)
    const buffer = asBuffer(bytes)
    let at = 0
    for (const id of this.seen) at = buffer.writeUInt32LE(id, at)
    return bytes
  }

  mergeRemoteState(bytes: Uint8Array): void {
    for (let at = 0; at + 4 <= bytes.length; at += 4) {
      const message = this.world.userMessages[asBuffer(bytes).readUInt32LE(at)]
      if (message !== undefined) this.broadcast(message)
    }
  }

  private takeBytes(bytes: Uint8Array): void {
    if (bytes.length < HEADER_BYTES || bytes[0] !== MESSAGE) return
    const message = this.world.userMessages[asBuffer(bytes).readUInt32LE(1)]
    if (message !== undefined && bytes.length === message.bytes) this.broadcast(message)
  }

  broadcast(message: UserMessage): void {
    if (this.seen.has(message.id)) return
    this.seen.add(message.id)
    const { world, member } = this
    if (Number.isNaN(message.reachedAt[member.index])) {
      message.reachedAt[member.index] = world.now
    }
    member.running.broadcast(member.now, bytesOf(message), undefined, nothing)
  }
}

/** Encodes a user message for the wire: its kind, its id, and padding up to its size. */
export function bytesOf(message: UserMessage): Uint8Array {
  const bytes = new Uint8Array(message.bytes)
  bytes[0] = MESSAGE
  asBuffer(bytes).writeUInt32LE(message.id, 1)
  for (let at = HEADER_BYTES; at < bytes.length; at++) bytes[at] = (message.id * 31 + at * 7) & 0xff
  return bytes
}

export const MIN_MESSAGE_BYTES = HEADER_BYTES

function nothing(): void {
  // The sender ignores the outcome of a broadcast. The checkers verify delivery at the receivers.
}
