import type { Copy, Counted, Operation, Take } from './counts.ts'
import type { Codec } from './owned/wire.ts'

const operations: readonly Operation[] = ['add', 'set', 'adjust', 'extend', 'delete']

export const takes: Codec<Take> = {
  write(writer, { key, cost, limit, windowMs, operation }) {
    writer.text(key).double(cost).double(limit).double(windowMs).byte(operations.indexOf(operation))
  },
  read(reader) {
    const key = reader.text(reader.left)
    const cost = reader.double()
    const limit = reader.double()
    const windowMs = reader.double()
    const operation = operations.at(reader.byte())
    const isValid = Number.isFinite(cost) && limit > 0 && windowMs > 0 && Number.isFinite(windowMs)
    return isValid && operation ? { key, operation, cost, limit, windowMs } : undefined
  },
}

export const results: Codec<Counted> = {
  write(writer, { allowed, existed, count, resetAfterMs }) {
    const flags = (allowed ? 1 : 0) | (existed ? 2 : 0)
    writer.byte(flags).double(count).double(resetAfterMs)
  },
  read(reader) {
    const flags = reader.byte()
    const count = reader.double()
    const resetAfterMs = reader.double()
    return { allowed: (flags & 1) > 0, existed: (flags & 2) > 0, count, resetAfterMs }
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
