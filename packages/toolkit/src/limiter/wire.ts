import type { Copy, Counted, Operation, Take } from './counts.ts'
import type { Codec } from './owned/wire.ts'

const operations: readonly Operation[] = ['add', 'set', 'adjust', 'extend', 'delete']

/** This bit means that a logical time follows. Both operations and results use it. */
const NUMBERED = 8

/**
 * The codec for rate limit operations. Some adapters let their library enforce the limit.
 * Their operations have no `limit`, but may carry the library's limit as `hostLimit`. That value is
 * sent in the limit field, as a negative number.
 */
export const takes: Codec<Take> = {
  write(writer, { key, cost, limit, hostLimit, windowMs, operation, at }) {
    const isHosts = hostLimit !== undefined && !Number.isFinite(limit)
    const sent = isHosts ? -hostLimit : limit
    writer.text(key).double(cost).double(sent).double(windowMs)
    if (at === undefined) writer.byte(operations.indexOf(operation))
    else writer.byte(operations.indexOf(operation) | NUMBERED).double(at)
  },
  read(reader) {
    const key = reader.text(reader.left)
    const cost = reader.double()
    const given = reader.double()
    const windowMs = reader.double()
    const code = reader.byte()
    const operation = operations.at(code & ~NUMBERED)
    const at = code & NUMBERED ? reader.double() : undefined
    const limit = given < 0 ? Number.POSITIVE_INFINITY : given
    const hostLimit = given < 0 ? -given : undefined
    const isValid = Number.isFinite(cost) && Number.isFinite(windowMs + (at ?? 0)) && windowMs > 0
    if (!isValid || !operation || !(limit > 0)) return undefined
    return { key, operation, cost, limit, hostLimit, windowMs, at }
  },
}

/**
 * The codec for results. A result only includes the time of the key's last `set` or `delete` if the
 * operation had a logical time.
 */
export const results: Codec<Counted> = {
  write(writer, { allowed, existed, count, resetAfterMs, setAt = 0, isDropped }) {
    const numbered = isDropped === undefined ? 0 : NUMBERED
    const flags = (allowed ? 1 : 0) | (existed ? 2 : 0) | (isDropped ? 4 : 0) | numbered
    writer.byte(flags).double(count).double(resetAfterMs)
    if (numbered) writer.double(setAt)
  },
  read(reader) {
    const flags = reader.byte()
    const count = reader.double()
    const resetAfterMs = reader.double()
    const setAt = flags & NUMBERED ? reader.double() : undefined
    if (!Number.isFinite(setAt ?? 0)) return undefined
    const allowed = (flags & 1) > 0
    const isDropped = setAt === undefined ? undefined : (flags & 4) > 0
    return { allowed, existed: (flags & 2) > 0, count, resetAfterMs, setAt, isDropped }
  },
}

export const copies: Codec<Copy> = {
  write(writer, { key, count, resetAfterMs, keepMs, setAt, version }) {
    writer.text(key).double(count).double(resetAfterMs).double(keepMs).double(setAt).double(version)
  },
  read(reader) {
    const key = reader.text(reader.left)
    const numbers = Array.from({ length: 5 }, () => reader.double())
    const [count, resetAfterMs, keepMs, setAt, version] = numbers
    if (!numbers.every(Number.isFinite)) return undefined
    return { key, count, resetAfterMs, keepMs, setAt, version }
  },
}
