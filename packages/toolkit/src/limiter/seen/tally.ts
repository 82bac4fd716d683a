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
}

/** What one process tells another about a key. */
export interface Tally extends Standing {
  readonly key: string
  /** How long ago the sender learned it. A reset since then makes it void. */
  readonly ageMs: number
  /** By the sender's wall clock, since the tally may wait long for a receiver that stalls. */
  readonly sentAt: number
}

/** A sender whose clock is ahead must not make its count look newer than a reset. */
export function ageOf({ ageMs, sentAt }: Tally, wallNow: number): number {
  return ageMs + Math.max(0, wallNow - sentAt)
}

export const UNUSED: Standing = { count: 0, resetAfterMs: 0, isBlocked: false, isUsedUp: false }

export const tallies: Codec<Tally> = {
  write(writer, { key, count, resetAfterMs, ageMs, sentAt, isBlocked, isUsedUp }) {
    const flags = (isBlocked ? 1 : 0) | (isUsedUp ? 2 : 0)
    writer.text(key).double(count).double(resetAfterMs).double(ageMs).double(sentAt).byte(flags)
  },
  read(reader) {
    const key = reader.text(reader.left)
    const [count, resetAfterMs, ageMs, sentAt] = Array.from({ length: 4 }, () => reader.double())
    const flags = reader.byte()
    if (!Number.isFinite(count + resetAfterMs + ageMs + sentAt)) return undefined
    const [isBlocked, isUsedUp] = [(flags & 1) > 0, (flags & 2) > 0]
    return { key, count, resetAfterMs, ageMs, sentAt, isBlocked, isUsedUp }
  },
}
