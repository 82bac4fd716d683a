import { Expiring } from '../common/expiring.ts'
import type { Share } from '../node/load/memory.ts'
import type { Clock } from '../runtime/runtime.ts'
import { type Counted, KEY_BYTES, type Take } from './counts.ts'

/**
 * The fraction of a key's remaining limit that all processes together may reserve. A process learns
 * the remaining limit from the owner whenever it asks for a reserve.
 */
const RESERVED_PART = 1 / 4
/**
 * In one request, a process reserves at most this multiple of the amount that it has used. Little
 * of the limit is then wasted on a rarely used key.
 */
const GROWTH = 4
/** The owner's clock may run faster or slower than ours by this fraction. */
const DRIFT = 0.03
const MAX_KEYS = 100_000

type TakeRequest = Omit<Take, 'operation'>

/** The part of one key's limit that this process has reserved in one window. */
interface Reserve {
  /** The reserved amount that this process has not spent yet. The owner has already counted it. */
  left: number
  used: number
  /**
   * The reserved amount that this process cannot spend, although the owner has counted it or may
   * have. It comes from unanswered requests, and from the unspent rest of replaced reserves.
   */
  lost: number
  isRequested: boolean
  /** The limit under which the reserve was granted. `count` is the owner's last reported count. */
  limit: number
  count: number
  resetsAt: number
  /**
   * When this process must stop spending the reserve. That is the earliest time at which the key's
   * window can end at the owner, allowing for the round trip and clock drift. It is earlier if the
   * reserve was granted for only part of the window (`validMs`).
   */
  spendUntil: number
  /** `spendUntil` on the wall clock, which keeps running while the machine is suspended. */
  spendUntilWall: number
  /**
   * The time at which this entry is dropped. It is late enough that the key's window has ended at
   * the owner, even with clock drift. If the reserve was granted for only part of the window
   * (`validMs`), the entry is kept only until that part has ended.
   */
  endsAt: number
}

/**
 * A request to reserve part of a key's limit, which is sent to the key's owner together with an
 * operation.
 */
export interface Refill {
  /** The amount to reserve, in addition to the operation's own cost. */
  readonly amount: number
  /**
   * Call this with the owner's answer. `allowed` says whether the owner has granted the reserve.
   */
  answered(counted: Omit<Counted, 'existed'>, validMs?: number): void
  unanswered(): void
}

/**
 * The reserves of this process: parts of a key's limit that it has taken in advance, and can spend
 * without asking the owner. The owner counts a reserve when it grants it, and the reserve expires
 * no later than the key's window, so spending it never exceeds the limit. Unused reserves are not
 * returned, because other processes rely on a refusal staying valid until the window ends.
 */
export class Reserves {
  private readonly clock: Pick<Clock, 'now' | 'wallNow'>
  private readonly byKey: Expiring<Reserve>

  constructor(clock: Pick<Clock, 'now' | 'wallNow'>, share: Share) {
    this.clock = clock
    this.byKey = new Expiring(MAX_KEYS, { share, entryBytes: KEY_BYTES, part: 1 / 8 })
  }

  /**
   * Pays for an operation from the part of the key's limit that this process has reserved. Returns
   * undefined if that reserve is missing, does not cover the cost, has expired, or was granted
   * under a higher limit than the operation's.
   */
  spend({ key, cost, limit }: TakeRequest): Counted | undefined {
    const now = this.clock.now()
    const reserve = this.byKey.get(now, key)
    if (reserve === undefined || reserve.left < cost || reserve.limit > limit) return undefined
    if (!this.isValid(reserve, now)) return undefined
    reserve.left -= cost
    reserve.used += cost
    return {
      allowed: true,
      existed: true,
      count: Math.min(reserve.count, limit) - reserve.left,
      resetAfterMs: Math.max(0, Math.ceil(reserve.resetsAt - now)),
    }
  }

  /** Returns how much of the key's reserve this process can still spend. */
  left(key: string): number {
    const now = this.clock.now()
    const reserve = this.byKey.get(now, key)
    return reserve !== undefined && this.isValid(reserve, now) ? reserve.left : 0
  }

  /**
   * Prepares a request to reserve part of a key's limit. Returns undefined if the operation should
   * go to the key's owner without such a request.
   * @param holders the number of reserves for this key that can exist at the same time
   */
  refill(take: TakeRequest, holders: number, max = Number.POSITIVE_INFINITY): Refill | undefined {
    const { key, cost, limit } = take
    const sentAt = this.clock.now()
    const part = RESERVED_PART / holders
    if (part * limit < cost) return undefined
    const reserve = this.byKey.get(sentAt, key) ?? this.open(take, sentAt)
    if (reserve === undefined) return undefined
    reserve.used += cost
    if (reserve.isRequested) return undefined
    const room = part * (limit - reserve.count) - reserve.left - reserve.lost
    const amount = cost * Math.floor(Math.min(room, GROWTH * reserve.used, max) / cost)
    if (amount <= 0) return undefined
    reserve.isRequested = true
    const sentAtWall = this.clock.wallNow()
    // If the key is reset before the owner answers, `lift` removes `reserve` from the map, and
    // these callbacks update an object that is never read again. That is intended: a reserve that
    // was requested before a reset must not be spent after it.
    return {
      amount,
      unanswered: () => {
        reserve.isRequested = false
        reserve.lost += amount
      },
      answered: ({ allowed, count, resetAfterMs }, validMs = resetAfterMs) => {
        const now = this.clock.now()
        reserve.isRequested = false
        reserve.count = count
        if (!allowed) return
        // Subtract 1 ms, because the owner rounds the time up.
        const safeMs = (1 - DRIFT) * validMs - 1
        // The unspent part of the previous reserve is not added to the new one. The owner may have
        // counted it in a window that has ended, so spending it now could exceed the limit.
        const isNewWindow = sentAt + safeMs > reserve.endsAt
        reserve.lost = isNewWindow ? 0 : reserve.lost + reserve.left
        reserve.left = amount
        reserve.limit = limit
        reserve.resetsAt = now + resetAfterMs
        reserve.spendUntil = sentAt + safeMs
        reserve.spendUntilWall = sentAtWall + safeMs
        reserve.endsAt = now + (1 + DRIFT) * validMs
      },
    }
  }

  lift(key: string): void {
    this.byKey.delete(key)
  }

  sweep(now: number, count: number): void {
    this.byKey.sweep(now, count)
  }

  /**
   * Creates an empty reserve for a key. If the map is full, returns undefined, and the key's
   * operations go to its owner one by one. Evicting another key's reserve would waste that reserve.
   */
  private open({ key, limit, windowMs }: TakeRequest, now: number): Reserve | undefined {
    if (this.byKey.isFull) return undefined
    const endsAt = now + windowMs
    const reserve = {
      left: 0,
      used: 0,
      lost: 0,
      isRequested: false,
      limit,
      count: 0,
      resetsAt: endsAt,
      spendUntil: endsAt,
      spendUntilWall: Number.POSITIVE_INFINITY,
      endsAt,
    }
    this.byKey.set(now, key, reserve)
    return reserve
  }

  private isValid({ spendUntil, spendUntilWall }: Reserve, now: number): boolean {
    return now < spendUntil && this.clock.wallNow() < spendUntilWall
  }
}
