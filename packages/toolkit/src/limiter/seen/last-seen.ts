import { Expiring } from '../../common/expiring.ts'
import type { Share } from '../../node/load/memory.ts'
import type { Clock } from '../../runtime/runtime.ts'
import {
  type Counted,
  countAfter,
  KEY_BYTES,
  limiterOf,
  limitOf,
  overwrites,
  type Take,
} from '../counts.ts'
import { LogicalClock } from '../logical-clock.ts'
import type { Codec } from '../owned/wire.ts'
import { type KeyState, type Tally, tallyCodec } from './tally.ts'

const MAX_KEYS = 100_000
/**
 * How long an entry is kept after an operation has left its count at zero. It is not deleted at
 * once, because other operations on the key may have timed out together with that one, and still
 * need the entry.
 */
const EMPTY_MS = 1_000
/**
 * How long a `set` or `delete` of a key is remembered. This is longer than it takes for an
 * unresponsive owner to lose its keys.
 */
const RESET_MS = 60_000

/**
 * This process's knowledge of a key that another process owns. `count` and `late` are both lower
 * bounds of the owner's count. They may include the same operations, so the higher of the two
 * applies, and never their sum.
 */
interface SeenCount {
  /**
   * The owner's last reported count, plus the cost of the operations that this process has allowed
   * locally since.
   */
  count: number
  /**
   * The total cost of the operations in this window that the key's owner has left unanswered. It
   * includes those that we allowed locally, and those that other processes have announced.
   */
  late: number
  /**
   * While the owner does not answer, each process may allow only an equal share of the limit. This
   * is how much of our share we have used in this window. It is scaled so that it reaches the limit
   * when the share is used up (see `shareOf`). Operations without a limit add nothing.
   */
  shareUsed: number
  isBlocked: boolean
  isUsedUp: boolean
  /**
   * Operations that were sent before this time are refused even if the owner allows them, because
   * the owner may not have caught up after a stall. See `overrules`.
   */
  refusesUntil: number | undefined
  /**
   * A logical time. If the key is set or deleted after this time, this entry is out of date. See
   * `Tally.stamp`.
   */
  stamp: number
  setAt: number | undefined
  endsAt: number
  /**
   * True if `endsAt` is a guess. The owner's window may have begun before this process saw the key,
   * and so end earlier.
   */
  isEndGuessed: boolean
  /**
   * The instance id of the process that is known to have this count already, usually because it
   * reported the count as the key's owner. If any other process owns the key, the count has to be
   * sent to it.
   */
  knownTo: string | undefined
}

/**
 * A `set` or `delete` that this or another process applied without an answer from the key's owner,
 * which may not have processed it yet.
 */
interface PendingReset {
  readonly take: Take
  readonly setAt: number
  /**
   * The instance id of the owner to which another process sent this `set` or `delete`. Undefined if
   * this process made the operation.
   */
  readonly owner: string | undefined
  readonly endsAt: number
}

export interface HeldShare {
  readonly takes: readonly Take[]
  release(): void
}

/**
 * Remembers the last count that this process saw for each key that another process owns. When an
 * owner does not answer, this process allows or refuses operations locally, continuing from that
 * count.
 */
export class LastSeen {
  /** Called when the end of a key's window had to be guessed. */
  onGuess: ((key: string) => void) | undefined
  /**
   * Called when a count is recorded that did not come in an owner's answer. The key's current owner
   * may lack that count, so the listener checks whether to send it.
   */
  onWrite: ((key: string) => void) | undefined
  readonly logicalClock: LogicalClock
  readonly codec: Codec<Tally>
  private readonly clock: Pick<Clock, 'now'>
  private readonly open: Expiring<SeenCount>
  /**
   * The keys that have used up their limits. They are stored separately, so that a flood of new
   * keys cannot evict them.
   */
  private readonly usedUp: Expiring<SeenCount>
  private readonly pending: Expiring<PendingReset>
  /**
   * The `set` and `delete` operations that owners have confirmed. They are kept because another
   * process may still report earlier operations on the same key, which must not be counted.
   */
  private readonly confirmed: Expiring<{ readonly setAt: number; readonly endsAt: number }>
  /**
   * While a key's owner does not answer, this process may allow only its share of the limit.
   * Operations that still wait for the owner may need part of that share. `hold` sets that part
   * aside here, by key.
   */
  private readonly held = new Map<string, { takes: number; share: number }>()

  constructor(
    clock: Pick<Clock, 'now' | 'wallNow'>,
    share: Share,
    logical = new LogicalClock(clock),
  ) {
    const budget = { share, entryBytes: KEY_BYTES, isCache: true }
    this.clock = clock
    this.logicalClock = logical
    this.codec = tallyCodec(clock, logical)
    this.pending = new Expiring(MAX_KEYS, { ...budget, part: 1 / 64 })
    this.confirmed = new Expiring(MAX_KEYS, { ...budget, part: 1 / 128 })
    this.open = new Expiring(MAX_KEYS, { ...budget, part: 1 / 16 })
    this.usedUp = new Expiring(MAX_KEYS, { ...budget, part: 1 / 32, nameOf: limiterOf })
  }

  get size(): number {
    return this.open.size + this.usedUp.size
  }

  get hasPendingResets(): boolean {
    return this.pending.size > 0
  }

  /** Returns all known keys, starting with those that have used up their limits. */
  keys(): string[] {
    return [...this.usedUp.keys(), ...this.pending.keys(), ...this.open.keys()]
  }

  /** Processes a notice from a key's owner. */
  noticed(tally: Tally, owner: string): void {
    const { key, setAt, stamp, isUsedUp } = tally
    const now = this.clock.now()
    // If the notice just confirms a `set` or `delete` that we have already applied, our entry is
    // the better one. It also includes the operations that we have counted since. Keep it, unless
    // the notice says that the key is used up.
    const isKnown = setAt !== undefined && setAt === this.pending.get(now, key)?.setAt
    if ((setAt && setAt < this.lastReset(now, key)) || !this.accepts(now, key, setAt, owner)) return
    if (!isUsedUp && (isKnown || this.find(now, key) === undefined)) return
    this.store(now, key, tally, stamp, owner)
    this.onWrite?.(key)
  }

  /**
   * Records the count with which a key's owner answered an operation.
   * @param at when the operation was sent. The time left in the window is measured from then,
   * because the owner answered no earlier.
   */
  answered(at: number, key: string, state: KeyState, owner: string | undefined): void {
    if (!this.accepts(at, key, state.setAt, owner)) return
    this.store(at, key, state, state.setAt || this.logicalClock.next(at), owner)
  }

  /** Records the count that this process had as the key's former owner. */
  keepOwn(key: string, state: KeyState, owner: string | undefined): void {
    const now = this.clock.now()
    const { setAt = 0 } = state
    const known = this.find(now, key)
    if (known !== undefined && !isGuessBelow(known, state)) return
    if (setAt < (this.pending.get(now, key)?.setAt ?? 0)) return
    this.store(now, key, state, setAt, owner)
    this.onWrite?.(key)
  }

  /**
   * Records that a key's owner did not answer an operation. Call this before counting the operation
   * locally.
   * @param owner the owner's instance id, or undefined if the operation may never reach the owner
   */
  unanswered({ key, windowMs }: Take, owner: string | undefined): void {
    const now = this.clock.now()
    const known = this.find(now, key)
    const seen = known ?? this.create(now, key, windowMs, false)
    if (known === undefined || owner === undefined) seen.knownTo = owner
    this.onWrite?.(key)
  }

  /**
   * Counts an operation locally, because the key's owner did not answer. The processes may be cut
   * off from each other too, so each allows only its share of the limit. Only a process's first
   * operation in a window may cost more than that share.
   *
   * Some adapters pass no limit, because their library compares the count with its own limit. No
   * share applies to their operations, because enforcing it would mean reporting too high a count.
   * The library may block a client for a long time, so it must see only real hits.
   */
  countAlone(made: Take, processes: number): Counted {
    const now = this.clock.now()
    const isVoid = overwrites(made) && this.isOutdated(now, made)
    const take: Take = isVoid ? { ...made, operation: 'add', cost: 0 } : made
    const { key, operation, cost, limit, windowMs } = take
    const known = this.find(now, key)
    const existed = known !== undefined && !isEmpty(known)
    const seen = this.windowFor(now, take)
    const before = Math.max(seen.count, seen.late)
    const share = shareOf(take, processes)
    const allowed = !seen.isBlocked && before + cost <= limit && seen.shareUsed + share <= limit
    if (allowed) {
      seen.count = countAfter(seen.count, take)
      seen.late = countAfter(seen.late, take)
      seen.shareUsed += share
    }
    if (operation === 'extend') seen.endsAt = now + windowMs
    const real = allowed ? countAfter(before, take) : before
    const resetAfterMs = Math.ceil(seen.endsAt - now)
    this.classifyFor(now, take, seen)
    if (seen.isUsedUp) seen.refusesUntil ??= Number.POSITIVE_INFINITY
    const count = share > 0 ? Math.max(real, seen.shareUsed) : real
    return { allowed, existed, count, resetAfterMs }
  }

  /**
   * Picks the operations to announce to the other processes while a key's owner is late. An
   * operation is picked if it changes a count and fits into this process's share of the limit. Its
   * cost is set aside until `release` is called, so several waiting batches together cannot exceed
   * that share.
   */
  hold(takes: readonly Take[], processes: number): HeldShare {
    const now = this.clock.now()
    const held = takes.filter((take) => {
      const { key, operation, cost, limit } = take
      const used = (this.find(now, key)?.shareUsed ?? 0) + (this.held.get(key)?.share ?? 0)
      if (used + shareOf(take, processes) > limit) return false
      if (cost === 0 && operation === 'add') return false
      this.addHeld(take, processes, 1)
      return true
    })
    const release = (): void => {
      for (const take of held) this.addHeld(take, processes, -1)
    }
    return { takes: held, release }
  }

  /**
   * Records an operation that another process has announced because the key's owner has not
   * answered it.
   */
  addLate(take: Take, owner: string | undefined): void {
    const now = this.clock.now()
    this.logicalClock.hear(now, take.at ?? 0)
    if (this.isOutdated(now, take)) return
    const isNew = this.find(now, take.key) === undefined
    const seen = this.windowFor(now, take, owner)
    if (isNew) seen.knownTo = owner
    if (seen.late + take.cost <= take.limit) seen.late = countAfter(seen.late, take)
    this.classifyFor(now, take, seen)
  }

  /**
   * Corrects the guessed end of a key's window, if the owner reports an earlier end. The local
   * count is kept, because the owner may not have processed all the operations that timed out.
   */
  correctGuess(key: string, resetAfterMs: number): void {
    const now = this.clock.now()
    const seen = this.find(now, key)
    if (seen?.isEndGuessed === true) seen.endsAt = Math.min(seen.endsAt, now + resetAfterMs)
  }

  /**
   * Returns the reports about a key that the given owner may lack. An unconfirmed `set` or `delete`
   * comes before the count.
   */
  talliesFor(key: string, owner?: string): Tally[] {
    const now = this.clock.now()
    const [reset, seen] = [this.pendingFor(now, key, owner), this.find(now, key)]
    const all: Tally[] = []
    if (reset !== undefined) {
      const { take, setAt, endsAt } = reset
      const resetAfterMs = take.operation === 'set' ? take.windowMs - (now + RESET_MS - endsAt) : 0
      const isUsedUp = take.cost >= limitOf(take)
      const state = { count: take.cost, resetAfterMs, isBlocked: false, isUsedUp, setAt }
      all.push({ ...state, key, stamp: setAt, isReset: true })
    }
    if (seen === undefined || (owner !== undefined && seen.knownTo === owner)) return all
    const { isBlocked, isUsedUp, endsAt, stamp, setAt } = seen
    const count = Math.max(seen.count, seen.late)
    return [...all, { key, count, resetAfterMs: endsAt - now, stamp, setAt, isBlocked, isUsedUp }]
  }

  /**
   * Whether the operation has a positive cost, and its key is known to be blocked or to have used
   * up its limit. Always false for a `set` or `delete`.
   */
  refuses(take: Take): boolean {
    const seen = this.find(this.clock.now(), take.key)
    if (seen === undefined || take.cost <= 0 || overwrites(take)) return false
    return seen.isBlocked || Math.max(seen.count, seen.late) >= limitOf(take)
  }

  /**
   * Whether to ignore an owner's answer and decide the operation locally.
   *
   * Suppose that the owner stalls, and we find a key used up by counting locally. When the owner
   * resumes, it reads its links one at a time. Its first answers may miss the operations of other
   * processes, and wrongly allow the key. Once such an answer has arrived, the owner has had time
   * to catch up. We trust it again for operations that we send after that.
   */
  overrules(sentAt: number, take: Take, answer: KeyState, owner: string): boolean {
    const seen = this.usedUp.size === 0 ? undefined : this.usedUp.get(sentAt, take.key)
    if (seen?.refusesUntil === undefined || sentAt >= seen.refusesUntil) return false
    const isRefusal = answer.isBlocked || answer.count > limitOf(take)
    if (isRefusal || seen.knownTo !== owner || !this.refuses(take)) return false
    seen.refusesUntil = Math.min(seen.refusesUntil, this.clock.now())
    return true
  }

  markKnownTo(key: string, owner: string): void {
    const seen = this.find(this.clock.now(), key)
    if (seen !== undefined) seen.knownTo = owner
  }

  delete(key: string): void {
    for (const each of [this.open, this.usedUp, this.pending]) each.delete(key)
  }

  /**
   * Forgets a key's count after any process has set or deleted the key. The exception is a key with
   * a `set` or `delete` that we applied locally, and that the owner has yet to confirm. We keep
   * that state, because we may still have to send it to the owner.
   */
  lift(key: string): void {
    if (this.pending.get(this.clock.now(), key) === undefined) this.delete(key)
  }

  sweep(now: number, count: number): void {
    for (const each of [this.open, this.usedUp, this.pending, this.confirmed])
      each.sweep(now, count)
  }

  /**
   * Returns the key's unconfirmed `set` or `delete`, if we should send it to the given owner.
   *
   * Suppose that process P sent a `set` to owner A, and the key then moved to B. B may have
   * received the resulting count without the logical time of the `set`. If we sent the `set` to B,
   * it would be applied twice. So we normally leave it to P to send the `set` to B. We send it
   * ourselves only if our own entry for the key is not empty.
   */
  private pendingFor(now: number, key: string, owner?: string): PendingReset | undefined {
    const reset = this.pending.get(now, key)
    if (reset?.owner === undefined || reset.owner === owner) return reset
    const seen = this.find(now, key)
    return seen === undefined || isEmpty(seen) ? undefined : reset
  }

  /**
   * Whether an owner's report about a key is up to date. It is outdated if it predates an
   * unconfirmed `set` or `delete` that this owner still has to apply (see `pendingFor`). If the
   * report is accepted, the key's last `set` or `delete` is recorded as confirmed.
   */
  private accepts(now: number, key: string, setAt?: number, owner?: string): boolean {
    if (this.hasPendingResets) {
      const reset = this.pendingFor(now, key, owner)
      if (setAt !== undefined && setAt < (reset?.setAt ?? 0)) return false
      this.pending.delete(key)
    }
    if (setAt && setAt !== this.find(now, key)?.stamp) {
      this.logicalClock.hear(this.clock.now(), setAt)
      this.confirmed.set(now, key, { setAt, endsAt: now + RESET_MS })
    }
    return true
  }

  /**
   * Whether the operation was made before the last known `set` or `delete` of its key, or is that
   * `set` or `delete` itself.
   */
  private isOutdated(now: number, take: Take): boolean {
    const [at, setAt] = [take.at ?? Number.POSITIVE_INFINITY, this.lastReset(now, take.key)]
    return overwrites(take) ? at <= setAt : at < setAt
  }

  private lastReset(now: number, key: string): number {
    return (this.pending.get(now, key) ?? this.confirmed.get(now, key))?.setAt ?? 0
  }

  private store(at: number, key: string, state: KeyState, stamp: number, owner?: string): void {
    const { count, resetAfterMs, isBlocked, isUsedUp } = state
    const known = this.find(at, key)
    if (count <= 0 && !isBlocked) {
      if (known !== undefined) this.tableOf(known).delete(key)
      return
    }
    // When the map is full, skip a new key with a count of 1 or less. Storing it would evict a
    // count that is at least as useful.
    if (known === undefined && count <= 1 && !isUsedUp && this.open.isFull) return
    const seen = known ?? this.create(at, key, resetAfterMs, isUsedUp)
    // `late` is the total cost of the operations that the owner left unanswered, which the owner's
    // count normally includes by now. If `late` is higher than that count, the excess was refunded
    // or belonged to an earlier window, so drop it.
    seen.late = Math.min(seen.late, count)
    seen.count = count
    seen.isBlocked = isBlocked
    seen.stamp = stamp
    seen.setAt = state.setAt
    seen.endsAt = at + resetAfterMs
    seen.isEndGuessed = false
    seen.knownTo = owner
    // After a stall, an owner may wrongly allow a key, so `overrules` may ignore its answers. That
    // is unnecessary once the owner itself reports the key as used up. Negative infinity turns the
    // check off.
    seen.refusesUntil = isUsedUp ? Number.NEGATIVE_INFINITY : undefined
    this.classify(at, key, seen, isUsedUp)
  }

  private find(now: number, key: string): SeenCount | undefined {
    return this.open.get(now, key) ?? this.usedUp.get(now, key)
  }

  private addHeld(take: Take, processes: number, sign: 1 | -1): void {
    const held = this.held.get(take.key) ?? { takes: 0, share: 0 }
    held.takes += sign
    held.share += sign * shareOf(take, processes)
    if (held.takes === 0) this.held.delete(take.key)
    else this.held.set(take.key, held)
  }

  /**
   * Returns the entry for the operation's key. A new rate limit window starts if the operation is a
   * `set` or `delete`, or if the entry has no count and no block.
   */
  private windowFor(now: number, take: Take, owner?: string): SeenCount {
    const seen = this.find(now, take.key) ?? this.create(now, take.key, take.windowMs, false)
    const setsEnd = overwrites(take) || take.operation === 'extend'
    if (setsEnd) seen.isEndGuessed = false
    else if (isEmpty(seen)) {
      seen.isEndGuessed = true
      this.onGuess?.(take.key)
    }
    if (!overwrites(take) && !isEmpty(seen)) return seen
    const { key, at } = take
    const endsAt = now + take.windowMs
    if (overwrites(take)) this.pending.delete(key)
    if (overwrites(take) && at)
      this.pending.set(now, key, { take, setAt: at, owner, endsAt: now + RESET_MS })
    const fresh = { count: 0, late: 0, shareUsed: 0, isBlocked: false, refusesUntil: undefined }
    const stamp = at ?? this.logicalClock.next(now)
    return Object.assign(seen, fresh, { stamp, setAt: undefined, endsAt })
  }

  private create(now: number, key: string, windowMs: number, isUsedUp: boolean): SeenCount {
    const seen = {
      count: 0,
      late: 0,
      shareUsed: 0,
      isBlocked: false,
      isUsedUp,
      refusesUntil: undefined,
      stamp: 0,
      setAt: undefined,
      endsAt: now + windowMs,
      isEndGuessed: false,
      knownTo: undefined,
    }
    this.tableOf(seen).set(now, key, seen)
    return seen
  }

  private classifyFor(now: number, take: Take, seen: SeenCount): void {
    const isUsedUp = seen.isBlocked || Math.max(seen.count, seen.late) >= limitOf(take)
    if (isEmpty(seen)) seen.endsAt = now + EMPTY_MS
    this.classify(now, take.key, seen, isUsedUp)
    this.onWrite?.(take.key)
  }

  private classify(now: number, key: string, seen: SeenCount, isUsedUp: boolean): void {
    if (seen.isUsedUp === isUsedUp) return
    this.tableOf(seen).delete(key)
    seen.isUsedUp = isUsedUp
    this.tableOf(seen).set(now, key, seen)
  }

  private tableOf({ isUsedUp }: SeenCount): Expiring<SeenCount> {
    return isUsedUp ? this.usedUp : this.open
  }
}

function shareOf({ cost, limit }: Take, processes: number): number {
  return Number.isFinite(limit) ? Math.min(cost * processes, limit) : 0
}

/**
 * Whether our count from when we owned a key (`state`) should replace the key's entry in
 * `LastSeen`.
 *
 * An entry that we built from unanswered operations is only a guess. `state` replaces it if `state`
 * has a higher count or is blocked. An entry that a new owner has reported is always kept, because
 * the key may have been set or deleted since we owned it.
 */
function isGuessBelow({ isEndGuessed, count, late }: SeenCount, state: KeyState): boolean {
  return isEndGuessed && (state.isBlocked || Math.max(count, late) < state.count)
}

function isEmpty({ count, late, shareUsed, isBlocked }: SeenCount): boolean {
  return count === 0 && late === 0 && shareUsed === 0 && !isBlocked
}
