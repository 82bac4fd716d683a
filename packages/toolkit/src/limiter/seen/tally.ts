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

/** What one process tells another about a key. One that goes to the owner with `setAt` is a reset. */
export interface Tally extends Standing {
  readonly key: string
  /** A reset with a higher number makes it void. It is `setAt`, or else when the count was learned. */
  readonly stamp: number
}

export const UNUSED: Standing = { count: 0, resetAfterMs: 0, isBlocked: false, isUsedUp: false }

/** Release 0.6 gives the stamp as its wall time and an age. Its clock may be ahead of ours. */
export const tallyCodec = (clock: Pick<Clock, 'now'>, logical: LogicalClock): Codec<Tally> => ({
  write(writer, { key, count, resetAfterMs, stamp, isBlocked, isUsedUp, setAt }) {
    const flags = (isBlocked ? 1 : 0) | (isUsedUp ? 2 : 0) | (setAt === undefined ? 0 : 4)
    writer.text(key).double(count).double(resetAfterMs).double(0).double(stamp).byte(flags)
  },
  read(reader) {
    const key = reader.text(reader.left)
    const [count, resetAfterMs, ageMs, time] = Array.from({ length: 4 }, () => reader.double())
    const flags = reader.byte()
    if (!Number.isFinite(count + resetAfterMs + ageMs + time)) return undefined
    const [isBlocked, isUsedUp, setAt] = [
      (flags & 1) > 0,
      (flags & 2) > 0,
      flags & 4 ? time : undefined,
    ]
    logical.hear(clock.now(), setAt ?? 0)
    const stamp = setAt ?? Math.max(0, Math.min(time, logical.next(clock.now())) - ageMs)
    return { key, count, resetAfterMs, stamp, isBlocked, isUsedUp, setAt }
  },
})
