import type { Clock } from '../../runtime/runtime.ts'
import type { LogicalClock } from '../logical-clock.ts'
import type { Codec } from '../owned/wire.ts'

/** The state of one key, in a form that fits every rate limit algorithm. */
export interface KeyState {
  readonly count: number
  /**
   * How long the count stays at least this high, unless a later operation lowers the count or
   * shortens the window.
   */
  readonly resetAfterMs: number
  /** True if the key is refused until `resetAfterMs` has passed, whatever its count. */
  readonly isBlocked: boolean
  /** True if the key has used up its limit. False if it has not, or if the limit is unknown. */
  readonly isUsedUp: boolean
  /** The logical time of the key's last `set` or `delete`, or 0. NestJS's throttler omits it. */
  readonly setAt?: number | undefined
}

/** The state of a key, as one process reports it to another. */
export interface Tally extends KeyState {
  readonly key: string
  /**
   * The logical time of this report. A later `set` or `delete` of the key makes the report out of
   * date.
   *
   * It normally equals `setAt`. But `setAt` may be 0 or unknown, for example after the key has
   * moved to a new owner. The reporting process then uses the time at which it read or received the
   * count.
   */
  readonly stamp: number
  /**
   * True if this is not a count, but the `set` or `delete` made at `setAt`, for the key's owner to
   * apply.
   */
  readonly isReset?: boolean
}

export const UNUSED: KeyState = { count: 0, resetAfterMs: 0, isBlocked: false, isUsedUp: false }

const [BLOCKED, USED_UP, NUMBERED, NEVER_RESET, RESET] = [1, 2, 4, 8, 16]

/**
 * The codec for the key states that processes report to each other. The third number is unused.
 *
 * A report without `setAt` does not advance our logical clock. If its sender's clock is ahead, it
 * could look newer than a later `set` or `delete`, so `read` caps its time at our logical time.
 */
export const tallyCodec = (clock: Pick<Clock, 'now'>, logical: LogicalClock): Codec<Tally> => ({
  write(writer, { key, count, resetAfterMs, stamp, isBlocked, isUsedUp, setAt, isReset }) {
    let flags = (isBlocked ? BLOCKED : 0) | (isUsedUp ? USED_UP : 0) | (isReset ? RESET : 0)
    if (setAt !== undefined) flags |= setAt === 0 ? NEVER_RESET : NUMBERED
    writer.text(key).double(count).double(resetAfterMs).double(0).double(stamp).byte(flags)
  },
  read(reader) {
    const key = reader.text(reader.left)
    const [count, resetAfterMs, , time] = Array.from({ length: 4 }, () => reader.double())
    const flags = reader.byte()
    if (!Number.isFinite(count + resetAfterMs + time)) return undefined
    const has = (flag: number): boolean => (flags & flag) > 0
    let setAt: number | undefined
    if (has(NUMBERED | NEVER_RESET)) setAt = has(NUMBERED) ? time : 0
    if (setAt !== undefined) logical.hear(clock.now(), time)
    const stamp = Math.max(0, Math.min(time, logical.next(clock.now())))
    const [isBlocked, isUsedUp, isReset] = [BLOCKED, USED_UP, RESET].map(has)
    return { key, count, resetAfterMs, stamp, isBlocked, isUsedUp, setAt, isReset }
  },
})
