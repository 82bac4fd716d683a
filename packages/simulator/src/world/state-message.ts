import { Buffer } from 'node:buffer'
import type { Engine, StateEncoder } from '@hearsay/memberlist/engine'
import type { EventHash } from './event-hash.ts'

/** A message for a stream, before its layers are added. */
export interface StreamContent {
  /** With its type byte. */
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

/** Whose state it is. */
interface Teller {
  readonly running: Engine
  writesLater(state: StateMessage): void
  written(state: StateMessage): void
}

/** Smaller tables are always sent and merged for real, since that costs little. */
const SMALL_TABLE = 64

/**
 * One side of a push/pull with the whole table. By Go's rules, most of them tell a member only what
 * it already knows. With ten thousand members, encoding and merging them would be most of the work.
 * So the message is encoded only if the receiver knows something else. If both tables say the same
 * and all members are alive, merging would change nothing except counters.
 *
 * The message says what the sender knew when it was created. So it is encoded, at the latest,
 * before the next call that changes the sender's table.
 */
export class StateMessage implements StreamContent {
  readonly userState: Uint8Array
  readonly join: boolean
  /** A digest of the member table in hexadecimal, and the table's size. */
  readonly digest: string
  private readonly size: number
  private readonly isAllAlive: boolean
  private readonly member: Teller
  private readonly encoder: StateEncoder
  private encoded: Uint8Array | undefined

  constructor(member: Teller, encoder: StateEncoder, userState: Uint8Array) {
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

  /** It has arrived, or nobody waits for it any more. */
  settle(): void {
    this.member.written(this)
  }

  addTo(hash: EventHash): void {
    hash.text(this.digest)
    hash.word(this.size)
    hash.bytes(this.userState)
  }

  /** Messages with the same key have the same length. Undefined: unknown. */
  get sizeKey(): string | undefined {
    return this.isAllAlive ? `${this.digest},${this.size},${this.userState.length}` : undefined
  }

  /** Whether this member would learn nothing from it. */
  isKnownTo({ running }: { readonly running: Engine }): boolean {
    if (this.size <= SMALL_TABLE || !this.isAllAlive) return false
    const { isAllAlive, isQuiet } = tableOf(running)
    // What waits to be told would be known to be told elsewhere.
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
