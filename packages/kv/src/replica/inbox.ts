import { kvLimits } from '../limits.ts'
import type { MessageOf } from '../wire/message.ts'
import type { Batches } from './batches.ts'
import type { ReplicaCore } from './core.ts'
import type { ReplicaPeer } from './peers.ts'
import type { Write } from './write.ts'

/**
 * A request for the remaining values lists this many keys more than the last message has brought.
 * That covers all the large values that a peer has in flight. Such a request follows every message,
 * so a longer list would fill a thin uplink, arrive late, and ask for values that we have by then.
 */
const REST_KEYS = 128

interface Fetch {
  readonly digest: number
  readonly pauseMs: number
  /** When `member` was first asked for the value, or last sent another requested value. */
  since: number
  /**
   * Until this time, we ignore further announcements of the same value. The exception is a value
   * that did not fit, once the store has room again. `fetchRest` ignores this time.
   */
  until: number
  /** The member that was asked for the value. Undefined once the value has arrived. */
  member: string | undefined
  /**
   * Whether the value arrived and did not fit. It may then be requested again as soon as there is
   * room.
   */
  lackedRoom?: boolean
}

/**
 * Applies the writes that other members send. A large value is only announced, and is then fetched
 * from one member at a time.
 */
export class IncomingWrites {
  /**
   * Counts the pushes that brought an old value, which a peer may have deleted long ago. If such a
   * value arrives during a comparison, the comparison may overlook it. Merging the peer's history
   * would then hide that we have missed the delete. So `Comparisons` skips the merge if this count
   * has changed.
   */
  oldPushes = 0
  private readonly core: ReplicaCore
  private readonly batches: Batches
  /** The values that are being fetched, by key. Their number is limited by `kvLimits.fetches`. */
  private readonly fetches = new Map<string, Fetch>()

  constructor(core: ReplicaCore, batches: Batches) {
    this.core = core
    this.batches = batches
  }

  get isOverloaded(): boolean {
    return this.batches.isOverloaded
  }

  /** Whether values that we have requested from this peer seem to be arriving. */
  isFetchingFrom({ name }: ReplicaPeer): boolean {
    return [...this.fetches.values()].some((each) => each.member === name && this.isUnderWay(each))
  }

  pushed(peer: ReplicaPeer, { writes, toConfirm }: MessageOf<'push'>): void {
    this.receivePushed(peer, writes, toConfirm.length > 0)
    const { entries } = this.core.state
    const digests: number[] = []
    const declined: number[] = []
    for (const place of toConfirm) {
      const write = writes.at(place)
      if (write === undefined) continue
      const held = entries.get(write.key)
      const isHeld = held !== undefined && !write.isLaterThan(held)
      if (isHeld) digests.push(write.digest)
      if (this.batches.isFailing || (!isHeld && this.lacksRoomFor(write)))
        declined.push(write.digest)
    }
    if (declined.length > 0 && peer.wantsDeclines) {
      this.core.send(peer.name, { type: 'decline', digests: declined })
    }
    if (digests.length > 0) this.batches.send(peer.name, { type: 'confirm', digests })
  }

  /**
   * Applies a peer's write of a key whose condition we are checking. It is `pending` while the write
   * is newer than ours and we do not have it, as when its value is being fetched.
   */
  learn(peer: ReplicaPeer, write: Write): 'settled' | 'pending' | 'full' {
    const held = this.core.state.entries.get(write.key)
    if (held?.isProvisional === false && !write.isLaterThan(held)) return 'settled'
    if (this.wasTooLarge(write)) return 'full'
    if (this.receivePushed(peer, [write], false)) return 'settled'
    return this.lacksRoomFor(write) ? 'full' : 'pending'
  }

  /**
   * Applies a peer's writes. `taken` is the number of writes that we accepted. `isWhole` is true if
   * all the others were known or outdated.
   * @param isAwaited whether the peer waits until we have these writes, as it does before it leaves
   */
  receive(
    peer: ReplicaPeer,
    writes: readonly Write[],
    isAwaited = false,
  ): { taken: number; isWhole: boolean } {
    const { core } = this
    const { counters, state, time } = core
    let taken = 0
    let isWhole = true
    const toFetch: Write[] = []
    const deleted: Write[] = []
    const fetched = this.noteFetched(writes)
    for (const write of writes) {
      if (this.isOverloaded) {
        core.refuse('overload', peer.name)
        return { taken, isWhole: false }
      }
      core.checkOwnNumber(write.origin.id, write.number)
      const mayBeReturning = state.mayBeReturning(write, time)
      const outcome = state.take(write, time)
      if (outcome === 'taken') {
        if (mayBeReturning) this.warnOfReturn(peer, write)
        taken++
        counters.replicated++
        if (peer.isAhead) core.progressAt = core.at.now
        this.fetches.delete(write.key)
      } else if (outcome === 'known') counters.superseded++
      else if (outcome === 'value-missing') toFetch.push(write)
      else if (outcome !== 'unsettled') core.refuse(outcome, peer.name)
      const refused = outcome === 'full' ? this.fetches.get(write.key) : undefined
      if (refused !== undefined) refused.lackedRoom = true
      if (outcome === 'deleted') deleted.push(write.withoutValue())
      if (outcome !== 'taken' && outcome !== 'known' && outcome !== 'deleted') isWhole = false
    }
    if (toFetch.length > 0) this.fetch(peer, toFetch, isAwaited)
    if (fetched > 0) this.fetchRest(peer, fetched + REST_KEYS)
    if (deleted.length > 0) core.send(peer.name, { type: 'deleted', writes: deleted })
    return { taken, isWhole }
  }

  /** Whether a write that we have been offered, and have not taken, was refused for lack of room. */
  private lacksRoomFor(write: Write): boolean {
    const { state, time } = this.core
    return write.isAnnounced(time) ? this.wasTooLarge(write) : state.isFull
  }

  /** Whether we have fetched the value of this write, and are still too full for it. */
  private wasTooLarge({ digest, key }: Write): boolean {
    const fetch = this.fetches.get(key)
    return this.core.state.isFull && fetch?.digest === digest && fetch.lackedRoom === true
  }

  /** Applies writes that arrive outside a comparison, and returns `isWhole` as `receive` does. */
  private receivePushed(peer: ReplicaPeer, writes: readonly Write[], isAwaited: boolean): boolean {
    const { isWhole } = this.receive(peer, writes, isAwaited)
    const { state, time } = this.core
    if (writes.some((write) => write.isHeld && state.mayBeDeleted(write, time))) this.oldPushes++
    return isWhole
  }

  private warnOfReturn(peer: ReplicaPeer, { key }: Write): void {
    this.core.warn(
      'kept',
      `${peer.name} has brought old keys that may have been deleted, such as ${JSON.stringify(key)}. ` +
        `They were kept, because this member remembers the writes of only ${kvLimits.origins} ` +
        'processes. If the keys should be gone, delete them.',
    )
  }

  private fetch(peer: ReplicaPeer, writes: readonly Write[], isAwaited: boolean): void {
    const { now } = this.core.at
    const keys: string[] = []
    for (const write of writes) {
      const { key, digest } = write
      const held = this.core.state.entries.get(key)
      if (held !== undefined && !write.isLaterThan(held)) continue
      const before = this.fetches.get(key)
      const isSame = before?.digest === digest && (!before.lackedRoom || this.core.state.isFull)
      if (isSame && before.until > now) continue
      // The member that we have asked ignores a repetition, but another would send a second copy.
      const isRepeated = isSame && before.member === peer.name
      if (isSame && !isRepeated && !isAwaited && this.isUnderWay(before)) continue
      const since = isRepeated ? before.since : now
      const pauseMs = isSame ? before.pauseMs * 2 : this.core.settings.answerMs
      if (before === undefined && this.fetches.size >= kvLimits.fetches) this.forgetFetches()
      if (this.fetches.size >= kvLimits.fetches) break
      this.fetches.set(key, { digest, since, until: now + pauseMs, pauseMs, member: peer.name })
      keys.push(key)
    }
    if (keys.length > 0) this.core.send(peer.name, { type: 'fetch', keys })
  }

  private isUnderWay({ member, since }: Fetch): boolean {
    const { core } = this
    if (member === undefined || core.peers.get(member) === undefined) return false
    return core.mayBeUnderWay(member, since)
  }

  /** Returns how many of the writes bring a value that we have requested. */
  private noteFetched(writes: readonly Write[]): number {
    let count = 0
    let last: Fetch | undefined
    for (const { key, hasValue } of writes) {
      const fetch = hasValue ? this.fetches.get(key) : undefined
      if (fetch === undefined) continue
      fetch.member = undefined
      last = fetch
      count++
    }
    if (last !== undefined) this.postponeBefore(last)
    return count
  }

  /**
   * Moves the keys before this one to the end of the queue. A peer answers in order, so it may no
   * longer have those keys, and they would otherwise fill every request for the remaining values.
   */
  private postponeBefore(last: Fetch): void {
    for (const [key, fetch] of this.fetches) {
      if (fetch === last) return
      this.fetches.delete(key)
      this.fetches.set(key, fetch)
    }
  }

  /**
   * Requests again the values that did not fit into the peer's last answer. This runs only after a
   * requested value has arrived, so it does not repeat forever.
   */
  private fetchRest(peer: ReplicaPeer, maxKeys: number): void {
    const keys: string[] = []
    for (const [key, fetch] of this.fetches) {
      if (fetch.member !== peer.name) continue
      fetch.since = this.core.at.now
      fetch.until = this.core.at.now + fetch.pauseMs
      if (keys.length < maxKeys) keys.push(key)
    }
    if (keys.length > 0) this.core.send(peer.name, { type: 'fetch', keys })
    // All requested values have arrived, and the peer may have more, so allow the next comparison
    // at once. A backoff may be running: large values are fetched separately, so a comparison that
    // finds nothing else counts as having brought no writes.
    else if (!this.core.state.isFull) peer.nextComparisonAt = Number.NEGATIVE_INFINITY
  }

  private forgetFetches(): void {
    const { now } = this.core.at
    for (const [key, { until }] of this.fetches) if (until <= now) this.fetches.delete(key)
  }
}
