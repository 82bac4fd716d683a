import type { Clock } from '../../runtime/runtime.ts'
import type { LogicalClock } from '../logical-clock.ts'
import type { Codec } from '../owned/wire.ts'

/** How a key stands, in terms that fit every kind of limiter. */
export interface Standing {
  readonly count: number
  /** The count stays at least this high for so long, unless somebody lowers it. */
  readonly resetAfterMs: number
  /** The key is refused until then, whatever its count. */
  readonly isBlocked: boolean
  /** It is false, too, if the limit is not known. */
  readonly isUsedUp: boolean
  /** The number of the reset that it follows, or 0. NestJS's throttler and 0.6 do not say. */
  readonly setAt?: number | undefined
}

/** What one process tells another about a key. */
export interface Tally extends Standing {
  readonly key: string
  /**
   * A reset with a higher number makes it void. It is `setAt`, or when the count was learned if that is
   * 0 or unknown: an owner that has taken a key over may not know of its last reset.
   */
  readonly stamp: number
  /** It is the reset `setAt` itself, for the owner to apply. */
  readonly isReset?: boolean
}

export const UNUSED: Standing = { count: 0, resetAfterMs: 0, isBlocked: false, isUsedUp: false }

const [BLOCKED, USED_UP, NUMBERED, NEVER_RESET, RESET] = [1, 2, 4, 8, 16]

/** Release 0.6 gives the stamp as its wall time and an age. Its clock may be ahead of ours. */
export const tallyCodec = (clock: Pick<Clock, 'now'>, logical: LogicalClock): Codec<Tally> => ({
  write(writer, { key, count, resetAfterMs, stamp, isBlocked, isUsedUp, setAt, isReset }) {
    let flags = (isBlocked ? BLOCKED : 0) | (isUsedUp ? USED_UP : 0) | (isReset ? RESET : 0)
    if (setAt !== undefined) flags |= setAt === 0 ? NEVER_RESET : NUMBERED
    writer.text(key).double(count).double(resetAfterMs).double(0).double(stamp).byte(flags)
  },
  read(reader) {
    const key = reader.text(reader.left)
    const [count, resetAfterMs, ageMs, time] = Array.from({ length: 4 }, () => reader.double())
    const flags = reader.byte()
    if (!Number.isFinite(count + resetAfterMs + ageMs + time)) return undefined
    const has = (flag: number): boolean => (flags & flag) > 0
    let setAt: number | undefined
    if (has(NUMBERED | NEVER_RESET)) setAt = has(NUMBERED) ? time : 0
    if (setAt !== undefined) logical.hear(clock.now(), time)
    const stamp = Math.max(0, Math.min(time, logical.next(clock.now())) - ageMs)
    const [isBlocked, isUsedUp, isReset] = [BLOCKED, USED_UP, RESET].map(has)
    return { key, count, resetAfterMs, stamp, isBlocked, isUsedUp, setAt, isReset }
  },
})
