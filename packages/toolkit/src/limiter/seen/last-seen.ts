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
import type { Standing, Tally } from './tally.ts'

const MAX_KEYS = 100_000
/** An entry without a count is only kept for the takes that timed out together with its own. */
const EMPTY_MS = 1_000

/**
 * What this process knows of a key that another one owns. `count` and `late` are both lower bounds of
 * the owner's count. They may include the same takes, so the higher one holds, and never their sum.
 */
interface Seen {
  /** The owner's last word, and what this process has allowed alone since. */
  count: number
  /** The takes of all processes that the owner has left unanswered in this window. */
  late: number
  /** What this process has allowed alone in this window, times the number of processes. */
  shareUsed: number
  isBlocked: boolean
  isUsedUp: boolean
  /** The owner has said that the key is used up. */
  isConfirmed: boolean
  /** An answer cannot allow a take that was sent before this time. See `overrules`. */
  refusesUntil: number | undefined
  seenAt: number
  endsAt: number
  /** The owner's window may have begun before this process saw the key, and so end earlier. */
  isEndGuessed: boolean
  /** The instance of the process that has all this in its own count. Any other has to be told. */
  knownTo: string | undefined
}

export interface Held {
  readonly takes: readonly Take[]
  release(): void
}

/** The last count that this process saw of each key. It goes on from there when it counts alone. */
export class LastSeen {
  /** Is called when the end of a key's window had to be guessed. */
  onGuess: ((key: string) => void) | undefined
  /** Is called after each write but an answer's, since the key's present owner may not know of it. */
  onWrite: ((key: string) => void) | undefined
  private readonly clock: Pick<Clock, 'now' | 'wallNow'>
  private readonly open: Expiring<Seen>
  /** These are apart, so that a flood of new keys cannot push them out. */
  private readonly usedUp: Expiring<Seen>
  /** By key, what `hold` has set aside. Bound: the takes that wait for an answer. */
  private readonly held = new Map<string, { takes: number; share: number }>()

  constructor(clock: Pick<Clock, 'now' | 'wallNow'>, share: Share) {
    const budget = { share, entryBytes: KEY_BYTES, isCache: true }
    this.clock = clock
    this.open = new Expiring(MAX_KEYS, { ...budget, part: 1 / 16 })
    this.usedUp = new Expiring(MAX_KEYS, { ...budget, part: 1 / 32, nameOf: limiterOf })
  }

  get size(): number {
    return this.open.size + this.usedUp.size
  }

  /** The keys that are used up come first. */
  keys(): string[] {
    return [...this.usedUp.keys(), ...this.open.keys()]
  }

  /** @param ageMs a reset in this last stretch of time is newer than the standing */
  record(key: string, standing: Standing, ageMs: number, owner: string | undefined): void {
    const now = this.clock.now()
    this.answered(now, key, standing, owner)
    const seen = this.find(now, key)
    if (seen !== undefined) seen.seenAt = now - ageMs
    this.onWrite?.(key)
  }

  /**
   * Like `record`, for the answer of the key's present owner.
   * @param at when the owner said it, or earlier
   */
  answered(at: number, key: string, standing: Standing, owner: string | undefined): void {
    const { count, resetAfterMs, isBlocked, isUsedUp } = standing
    if (count <= 0 && !isBlocked) {
      this.delete(key)
      return
    }
    const known = this.find(at, key)
    // A key's first take is worth less than any count that it would push out.
    if (known === undefined && count <= 1 && !isUsedUp && this.open.isFull) return
    const seen = known ?? this.create(at, key, resetAfterMs, isUsedUp)
    seen.count = count
    // The rest was refunded, or belonged to an earlier window.
    seen.late = Math.min(seen.late, count)
    seen.isBlocked = isBlocked
    seen.seenAt = at
    seen.endsAt = at + resetAfterMs
    seen.isEndGuessed = false
    seen.knownTo = owner
    seen.isConfirmed = isUsedUp
    seen.refusesUntil = undefined
    this.classify(at, key, seen, isUsedUp)
  }

  /** Keeps what this process has counted as the key's former owner. Any reset elsewhere may be newer. */
  keepOwn(key: string, standing: Standing, owner: string | undefined): void {
    const known = this.find(this.clock.now(), key)
    if (known !== undefined && !isGuessBelow(known, standing)) return
    this.record(key, standing, Number.MAX_SAFE_INTEGER, owner)
  }

  /** An owner of an earlier release announces no resets, so its counts could be outdated unnoticed. */
  forgetCount(key: string): void {
    const now = this.clock.now()
    const seen = this.find(now, key)
    if (seen === undefined) return
    seen.count = 0
    seen.late = 0
    this.classify(now, key, seen, false)
  }

  /**
   * Is called before a take is counted alone.
   * @param owner undefined if the take may never reach it
   */
  unanswered({ key, windowMs }: Take, owner: string | undefined): void {
    const now = this.clock.now()
    const known = this.find(now, key)
    const seen = known ?? this.create(now, key, windowMs, false)
    if (known === undefined || owner === undefined) seen.knownTo = owner
    this.onWrite?.(key)
  }

  /**
   * Counts a take that its owner did not answer. A limit is also shared out among the processes, since
   * they may not hear each other, but a first take always fits the share. An adapter has no limit here.
   * Its host gets only the hits that really happened, since it may block a client for long.
   */
  countAlone(take: Take, processes: number): Counted {
    const { key, operation, cost, limit, windowMs } = take
    const now = this.clock.now()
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
    if (seen.isUsedUp && !seen.isConfirmed) seen.refusesUntil ??= Number.POSITIVE_INFINITY
    const count = share > 0 ? Math.max(real, seen.shareUsed) : real
    return { allowed, existed, count, resetAfterMs }
  }

  /**
   * The takes that would change a count if this process had to count them alone. They hold their part
   * of its share until `release`, so that later takes are not announced with the same part.
   */
  hold(takes: readonly Take[], processes: number): Held {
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

  /** Another process is waiting in vain for the answer to this take. */
  addLate(take: Take, owner: string | undefined): void {
    const now = this.clock.now()
    const isNew = this.find(now, take.key) === undefined
    const seen = this.windowFor(now, take)
    if (isNew) seen.knownTo = owner
    if (seen.late + take.cost <= take.limit) seen.late = countAfter(seen.late, take)
    this.classifyFor(now, take, seen)
  }

  /** The count stays, because the owner may not have read all the late takes yet. */
  correctGuess(key: string, resetAfterMs: number): void {
    const now = this.clock.now()
    const seen = this.find(now, key)
    if (seen?.isEndGuessed === true) seen.endsAt = Math.min(seen.endsAt, now + resetAfterMs)
  }

  /** Undefined if nothing is known, or nothing that this owner lacks. */
  tallyFor(key: string, owner?: string): Tally | undefined {
    const now = this.clock.now()
    const seen = this.find(now, key)
    if (seen === undefined || (owner !== undefined && seen.knownTo === owner)) return undefined
    const { isBlocked, isUsedUp, endsAt, seenAt } = seen
    const count = Math.max(seen.count, seen.late)
    const [ageMs, sentAt] = [now - seenAt, this.clock.wallNow()]
    return { key, count, resetAfterMs: endsAt - now, ageMs, sentAt, isBlocked, isUsedUp }
  }

  /** Whether the take would consume from a key that is known to be used up. */
  refuses(take: Take): boolean {
    const seen = this.find(this.clock.now(), take.key)
    if (seen === undefined || take.cost <= 0 || overwrites(take)) return false
    return seen.isBlocked || Math.max(seen.count, seen.late) >= limitOf(take)
  }

  /**
   * An owner that resumes reads one link after the other, so its first answers may lack the late takes
   * of others. They must not allow a key that this process found used up while it counted alone.
   * Takes that are sent after such an answer go by the owner's word again.
   */
  overrules(sentAt: number, take: Take, answer: Standing, owner: string): boolean {
    const seen = this.usedUp.size === 0 ? undefined : this.usedUp.get(sentAt, take.key)
    if (seen?.refusesUntil === undefined || sentAt >= seen.refusesUntil) return false
    const isRefusal = answer.isBlocked || answer.count > limitOf(take)
    if (isRefusal || seen.knownTo !== owner || !this.refuses(take)) return false
    seen.refusesUntil = Math.min(seen.refusesUntil, this.clock.now())
    return true
  }

  /** Whether the key is used up here, although its owner has not said so. */
  isUnconfirmed(key: string): boolean {
    return this.usedUp.get(this.clock.now(), key)?.isConfirmed === false
  }

  given(key: string, owner: string): void {
    const seen = this.find(this.clock.now(), key)
    if (seen !== undefined) seen.knownTo = owner
  }

  has(key: string): boolean {
    return this.size > 0 && this.find(this.clock.now(), key) !== undefined
  }

  delete(key: string): void {
    this.open.delete(key)
    this.usedUp.delete(key)
  }

  sweep(now: number, count: number): void {
    this.open.sweep(now, count)
    this.usedUp.sweep(now, count)
  }

  private find(now: number, key: string): Seen | undefined {
    return this.open.get(now, key) ?? this.usedUp.get(now, key)
  }

  private addHeld(take: Take, processes: number, sign: 1 | -1): void {
    const held = this.held.get(take.key) ?? { takes: 0, share: 0 }
    held.takes += sign
    held.share += sign * shareOf(take, processes)
    if (held.takes === 0) this.held.delete(take.key)
    else this.held.set(take.key, held)
  }

  /** Starts a new window if the take calls for one. */
  private windowFor(now: number, take: Take): Seen {
    const seen = this.find(now, take.key) ?? this.create(now, take.key, take.windowMs, false)
    const setsEnd = overwrites(take) || take.operation === 'extend'
    if (setsEnd) seen.isEndGuessed = false
    else if (isEmpty(seen)) {
      seen.isEndGuessed = true
      this.onGuess?.(take.key)
    }
    if (!overwrites(take) && !isEmpty(seen)) return seen
    const fresh = { count: 0, late: 0, shareUsed: 0, isBlocked: false, isConfirmed: false }
    return Object.assign(seen, fresh, { seenAt: now, endsAt: now + take.windowMs })
  }

  private create(now: number, key: string, windowMs: number, isUsedUp: boolean): Seen {
    const seen = {
      count: 0,
      late: 0,
      shareUsed: 0,
      isBlocked: false,
      isUsedUp,
      isConfirmed: false,
      refusesUntil: undefined,
      seenAt: now,
      endsAt: now + windowMs,
      isEndGuessed: false,
      knownTo: undefined,
    }
    this.tableOf(seen).set(now, key, seen)
    return seen
  }

  private classifyFor(now: number, take: Take, seen: Seen): void {
    const isUsedUp = seen.isBlocked || Math.max(seen.count, seen.late) >= limitOf(take)
    if (isEmpty(seen)) seen.endsAt = now + EMPTY_MS
    this.classify(now, take.key, seen, isUsedUp)
    this.onWrite?.(take.key)
  }

  private classify(now: number, key: string, seen: Seen, isUsedUp: boolean): void {
    if (seen.isUsedUp === isUsedUp) return
    this.tableOf(seen).delete(key)
    seen.isUsedUp = isUsedUp
    this.tableOf(seen).set(now, key, seen)
  }

  private tableOf({ isUsedUp }: Seen): Expiring<Seen> {
    return isUsedUp ? this.usedUp : this.open
  }
}

function shareOf({ cost, limit }: Take, processes: number): number {
  return Number.isFinite(limit) ? Math.min(cost * processes, limit) : 0
}

/** An owner's word may follow a reset, but an entry that began with unanswered takes only knows less. */
function isGuessBelow({ isEndGuessed, count, late }: Seen, standing: Standing): boolean {
  return isEndGuessed && (standing.isBlocked || Math.max(count, late) < standing.count)
}

function isEmpty({ count, late, shareUsed, isBlocked }: Seen): boolean {
  return count === 0 && late === 0 && shareUsed === 0 && !isBlocked
}
