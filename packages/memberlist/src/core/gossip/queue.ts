import type { PacketBuilder } from '../../wire/packet-builder.ts'
import type { Name } from '../table/registry.ts'

/** How a broadcast ended: sent the full number of times, replaced by a newer one, or dropped. */
export type BroadcastOutcome = 'sent' | 'replaced' | 'shed'

export type Finished = (outcome: BroadcastOutcome, transmits: number) => void

interface Broadcast {
  readonly id: number
  /**
   * The broadcast's subject, or else its id. A newer broadcast with the same key replaces this one.
   */
  readonly key: Name | string | number
  readonly message: Uint8Array
  readonly finished: Finished | undefined
  transmits: number
  /**
   * How many transmissions we may skip under congestion, since other members send the same message.
   */
  savedTransmits: number
}

/**
 * The queue of broadcasts (Go: `TransmitLimitedQueue`). The broadcasts that were sent least often
 * go first. Among those, the longest message that still fits goes first, and then the newest. Each
 * tier holds the broadcasts with one number of transmissions:
 *
 *   tiers[0]  [ 61 B #2 ][ 61 B #9 ][ 90 B #7 ]     never sent; the last one goes first
 *   tiers[1]  [ 88 B #1 ]                           sent once
 *
 * When the queue exceeds `maxCount` or `maxBytes`, the oldest broadcast is dropped (`shed`).
 */
export class TransmitLimitedQueue {
  private readonly tiers: Broadcast[][] = []
  private readonly all = new Map<Broadcast['key'], Broadcast>()
  private readonly maxCount: number
  private readonly maxBytes: number
  private readonly moved: Broadcast[] = []
  private nextId = 1
  private totalBytes = 0
  shed = 0

  constructor(maxCount: number, maxBytes: number) {
    this.maxCount = maxCount
    this.maxBytes = maxBytes
  }

  get length(): number {
    return this.all.size
  }

  get bytes(): number {
    return this.totalBytes
  }

  /** The number of queued broadcasts that have never been sent. */
  get unsent(): number {
    return this.tiers.at(0)?.length ?? 0
  }

  /** The length of the longest message. */
  get longest(): number {
    let longest = 0
    for (const tier of this.tiers) longest = Math.max(longest, tier.at(-1)?.message.length ?? 0)
    return longest
  }

  has(subject: Name | string): boolean {
    return this.all.has(subject)
  }

  /** Queues a message. A later message with the same `subject` replaces it. */
  add(message: Uint8Array, subject?: Name | string, finished?: Finished): void {
    const id = this.nextId++
    const broadcast = { id, key: subject ?? id, message, finished, transmits: 0, savedTransmits: 0 }
    const older = this.all.get(broadcast.key)
    if (older !== undefined) this.remove(older, 'replaced')
    this.all.set(broadcast.key, broadcast)
    this.totalBytes += message.length
    this.insert(broadcast)
    while (this.length > this.maxCount || this.totalBytes > this.maxBytes) {
      const [oldest] = this.all.values()
      this.remove(oldest, 'shed')
    }
  }

  /** Records that other members gossip the same message, so that we may skip some transmissions. */
  noteDuplicate(subject: Name | string, transmits: number): void {
    const broadcast = this.all.get(subject)
    if (broadcast !== undefined) broadcast.savedTransmits += transmits
  }

  /**
   * Adds as many broadcasts to a packet as fit, while leaving `keep` bytes free. Each added
   * broadcast counts as transmitted, and leaves the queue after `limit` transmissions.
   * @param countDuplicates whether transmissions by other members count as ours
   */
  fill(builder: PacketBuilder, limit: number, keep: number, countDuplicates = false): void {
    if (this.length === 0) return
    const moved = this.moved
    for (const tier of this.tiers) {
      while (tier.length > 0) {
        const place = lastThatFits(tier, builder.room - keep)
        if (place < 0) break
        const broadcast = tier[place]
        if (countDuplicates && broadcast.savedTransmits > 0) {
          removeAt(tier, place)
          this.countTransmits(broadcast, broadcast.savedTransmits, limit)
          continue
        }
        if (!builder.add(broadcast.message)) break
        moved.push(broadcast)
        removeAt(tier, place)
      }
    }
    for (const broadcast of moved) this.countTransmits(broadcast, 1, limit)
    moved.length = 0
  }

  /** Like `fill`, but counts no transmission, and skips the broadcast about `except`. */
  copyTo(builder: PacketBuilder, except: Name): void {
    for (const tier of this.tiers) {
      for (const { key, message } of tier.toReversed()) if (key !== except) builder.add(message)
    }
  }

  /**
   * Empties the queue. Each broadcast's callback gets the outcome `shed` (dropped), oldest first.
   */
  clear(): void {
    const all = [...this.all.values()]
    this.all.clear()
    this.tiers.length = 0
    this.totalBytes = 0
    this.shed += all.length
    for (const { finished, transmits } of all) finished?.('shed', transmits)
  }

  /** Drops the broadcasts that are too long for any packet, which would otherwise stay forever. */
  shedLongerThan(maxBytes: number): void {
    for (const broadcast of this.all.values()) {
      if (broadcast.message.length > maxBytes) this.remove(broadcast, 'shed')
    }
  }

  /**
   * Adds `transmits` to a broadcast's transmission count. The broadcast is finished if the count
   * reaches `limit`, and is queued again otherwise. The caller must have removed it from `tiers`.
   */
  private countTransmits(broadcast: Broadcast, transmits: number, limit: number): void {
    broadcast.transmits += transmits
    broadcast.savedTransmits = 0
    if (broadcast.transmits >= limit) this.finish(broadcast, 'sent')
    else this.insert(broadcast)
  }

  private insert(broadcast: Broadcast): void {
    while (this.tiers.length <= broadcast.transmits) this.tiers.push([])
    const tier = this.tiers[broadcast.transmits]
    insertAt(tier, placeOf(tier, broadcast), broadcast)
  }

  private remove(broadcast: Broadcast, outcome: BroadcastOutcome): void {
    const tier = this.tiers[broadcast.transmits]
    removeAt(tier, placeOf(tier, broadcast))
    if (outcome === 'shed') this.shed++
    this.finish(broadcast, outcome)
  }

  private finish(broadcast: Broadcast, outcome: BroadcastOutcome): void {
    this.all.delete(broadcast.key)
    this.totalBytes -= broadcast.message.length
    broadcast.finished?.(outcome, broadcast.transmits)
  }
}

/**
 * Finds a broadcast's position in a tier by binary search. A tier holds the broadcasts that have
 * the same transmission count. It is sorted by message length, and then from old to new.
 */
function placeOf(tier: readonly Broadcast[], broadcast: Broadcast): number {
  let low = 0
  let high = tier.length
  const size = broadcast.message.length
  while (low < high) {
    const middle = (low + high) >>> 1
    const { message, id } = tier[middle]
    const before = message.length < size || (message.length === size && id < broadcast.id)
    if (before) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * The index of the longest broadcast that fits (the newest, if several tie), or -1 if none fits.
 */
function lastThatFits(tier: readonly Broadcast[], room: number): number {
  if (tier[tier.length - 1].message.length <= room) return tier.length - 1
  let low = 0
  let high = tier.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (tier[middle].message.length <= room) low = middle + 1
    else high = middle
  }
  return low - 1
}

// `insertAt` and `removeAt` avoid `splice`, which allocates an array. Most changes are near the end
// of the array, so few elements move.

function insertAt(tier: Broadcast[], place: number, broadcast: Broadcast): void {
  tier.push(broadcast)
  for (let index = tier.length - 1; index > place; index--) tier[index] = tier[index - 1]
  tier[place] = broadcast
}

function removeAt(tier: Broadcast[], place: number): void {
  const last = tier.length - 1
  for (let index = place; index < last; index++) tier[index] = tier[index + 1]
  tier.pop()
}
