import { Buffer } from 'node:buffer'
import type { Engine, StateEncoder } from '@hearsay/memberlist/engine'
import type { EventHash } from './event-hash.ts'

/** The content of a stream, before compression and encryption. */
export interface StreamContent {
  /** Returns the encoded message, including its type byte. */
  bytes(): Uint8Array
  addTo(hash: EventHash): void
}

export class PlainContent implements StreamContent {
  private readonly message: Uint8Array

  constructor(message: Uint8Array) {
    this.message = message
  }

  bytes(): Uint8Array {
    return this.message
  }

  addTo(hash: EventHash): void {
    hash.bytes(this.message)
  }
}

/** The member whose table a push/pull message contains. */
interface StateOwner {
  readonly running: Engine
  writesLater(state: StateMessage): void
  written(state: StateMessage): void
}

/**
 * Member tables up to this size are always encoded and merged, even if the receiver would learn
 * nothing, since that costs little.
 */
const SMALL_TABLE = 64

/**
 * A push/pull request or reply that contains the whole member table, and is encoded only on demand.
 * Under Go's rules, most push/pulls contain nothing new for the receiver. With ten thousand
 * members, encoding and merging them would be most of the simulation's work. If both tables are
 * equal and all members are alive, a merge would change only counters, so the receiver can skip it
 * (see `isKnownTo`).
 *
 * The message must show the sender's table as it was when the message was created. So if it is
 * still needed, it is encoded before the next call that may change that table.
 */
export class StateMessage implements StreamContent {
  readonly userState: Uint8Array
  readonly join: boolean
  /** A digest of the member table, in hexadecimal. */
  readonly digest: string
  private readonly size: number
  private readonly isAllAlive: boolean
  private readonly member: StateOwner
  private readonly encoder: StateEncoder
  private encoded: Uint8Array | undefined

  constructor(member: StateOwner, encoder: StateEncoder, userState: Uint8Array) {
    const { running } = member
    const { size, isAllAlive } = tableOf(running)
    this.member = member
    this.encoder = encoder
    this.userState = userState
    this.join = encoder.join
    this.digest = digestOf(running)
    this.size = size
    this.isAllAlive = isAllAlive
    member.writesLater(this)
  }

  bytes(): Uint8Array {
    this.encoded ??= this.encoder.whole()
    this.member.written(this)
    return this.encoded
  }

  /** Cancels the deferred encoding, because the receiver does not need the bytes. */
  settle(): void {
    this.member.written(this)
  }

  addTo(hash: EventHash): void {
    hash.text(this.digest)
    hash.word(this.size)
    hash.bytes(this.userState)
  }

  /**
   * A cache key for the encoded size: messages with the same key are assumed to have the same
   * length. It is undefined unless all members are alive.
   */
  get sizeKey(): string | undefined {
    return this.isAllAlive ? `${this.digest},${this.size},${this.userState.length}` : undefined
  }

  /** Whether the receiver can skip merging this message, because it would learn nothing. */
  isKnownTo({ running }: { readonly running: Engine }): boolean {
    if (this.size <= SMALL_TABLE || !this.isAllAlive) return false
    const { isAllAlive, isQuiet } = tableOf(running)
    // Skip the merge only if the receiver has no membership gossip queued. Otherwise even equal
    // tables can have an effect: a member may send a queued update fewer times once it sees that a
    // peer already has it.
    return isAllAlive && isQuiet && this.digest === digestOf(running)
  }
}

function tableOf(engine: Engine): { size: number; isAllAlive: boolean; isQuiet: boolean } {
  const { members, queue } = engine.statistics()
  const { alive, suspect, failed, left } = members
  const size = alive + suspect + failed + left
  return { size, isAllAlive: alive === size, isQuiet: queue.membership === 0 }
}

function digestOf(engine: Engine): string {
  return Buffer.from(engine.digest()).toString('hex')
}
