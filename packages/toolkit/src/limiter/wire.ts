import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import { type Copy, type Counted, type Operation, overwrites, type Take } from './counts.ts'

// The requests between limiters. They are not JSON, since a busy server makes one for each of its own.
//
//   COUNT   view text | takes    results: flags u8 (1 allowed, 2 existed) | count f64 | resetAfterMs f64
//   TAKE    takes                results: allowed u8 | remaining f64 | resetAfterMs f64
//   FETCH   keys                 copies
//   STORE   copies               nothing
//
//   take    key text | cost f64 | limit f64 | windowMs f64 | operation u8
//   copy    key text | count f64 | resetAfterMs f64 | keepMs f64 | setAt f64 | version f64
//
// Release 0.1 knows only TAKE, with the operations `add` and `set`, where setting 0 deletes.
// Decoding returns undefined for malformed data.

export const COUNT = 'hearsay:limiter:count'
export const FETCH = 'hearsay:limiter:fetch'
export const STORE = 'hearsay:limiter:store'
export const TAKE = 'hearsay:take'
/** Stands for the view in a request that must not be forwarded again. */
export const FORWARDED = ''

const operations: readonly Operation[] = ['add', 'set', 'adjust', 'extend', 'delete']
const writer = new ByteWriter(8_192)

export function encodeCount(view: string, takes: readonly Take[]): Uint8Array {
  writer.text(view)
  return writeTakes(takes)
}

export function decodeCount(data: Uint8Array): { view: string; takes: Take[] } | undefined {
  const reader = new ByteReader(data)
  const view = reader.text(data.length)
  const takes = readAll(reader, readTake)
  return takes && { view, takes }
}

export function encodeResults(results: readonly Counted[]): Uint8Array {
  for (const { allowed, existed, count, resetAfterMs } of results) {
    const flags = (allowed ? 1 : 0) | (existed ? 2 : 0)
    writer.byte(flags).double(count).double(resetAfterMs)
  }
  return writer.take()
}

export function decodeResults(data: Uint8Array): Counted[] | undefined {
  return readAll(new ByteReader(data), (reader) => {
    const flags = reader.byte()
    const count = reader.double()
    return {
      allowed: (flags & 1) > 0,
      existed: (flags & 2) > 0,
      count,
      resetAfterMs: reader.double(),
    }
  })
}

export function encodeLegacyTakes(takes: readonly Take[]): Uint8Array {
  return writeTakes(
    takes.map((take) => ({
      ...take,
      limit: legacyLimit(take),
      operation: overwrites(take) ? 'set' : 'add',
    })),
  )
}

export function decodeLegacyTakes(data: Uint8Array): Take[] | undefined {
  return readAll(new ByteReader(data), readTake)?.map((take) =>
    overwrites(take) && take.cost === 0 ? { ...take, operation: 'delete' } : take,
  )
}

export function encodeLegacyResults(
  takes: readonly Take[],
  results: readonly Counted[],
): Uint8Array {
  return encodeResults(
    results.map((result, index) => {
      const remaining = Math.max(0, takes[index].limit - result.count)
      return { ...result, existed: false, count: remaining }
    }),
  )
}

export function decodeLegacyResults(
  takes: readonly Take[],
  data: Uint8Array,
): Counted[] | undefined {
  const results = decodeResults(data)
  if (results?.length !== takes.length) return undefined
  return results.map(({ allowed, count: remaining, resetAfterMs }, index) => {
    const take = takes[index]
    const overflowed = !allowed && take.limit === Number.POSITIVE_INFINITY
    const count = legacyLimit(take) - (overflowed ? 0 : remaining)
    const existed = take.operation === 'delete' || count !== take.cost
    return { allowed, existed, count, resetAfterMs }
  })
}

export function encodeKeys(takes: readonly Take[]): Uint8Array {
  for (const { key } of takes) writer.text(key)
  return writer.take()
}

export function decodeKeys(data: Uint8Array): string[] | undefined {
  return readAll(new ByteReader(data), (reader) => reader.text(data.length))
}

export function encodeCopies(copies: readonly Copy[]): Uint8Array {
  for (const { key, count, resetAfterMs, keepMs, setAt, version } of copies) {
    writer.text(key).double(count).double(resetAfterMs).double(keepMs).double(setAt).double(version)
  }
  return writer.take()
}

export function decodeCopies(data: Uint8Array): Copy[] | undefined {
  return readAll(new ByteReader(data), (reader) => {
    const key = reader.text(data.length)
    const numbers = Array.from({ length: 5 }, () => reader.double())
    const [count, resetAfterMs, keepMs, setAt, version] = numbers
    if (!numbers.every(Number.isFinite)) return undefined
    return { key, count, resetAfterMs, keepMs, setAt, version }
  })
}

/** Release 0.1 answers with what remains, so the count can only be told from a finite limit. */
function legacyLimit({ limit }: Take): number {
  return Math.min(limit, Number.MAX_SAFE_INTEGER)
}

function writeTakes(takes: readonly Take[]): Uint8Array {
  for (const { key, cost, limit, windowMs, operation } of takes) {
    writer.text(key).double(cost).double(limit).double(windowMs).byte(operations.indexOf(operation))
  }
  return writer.take()
}

function readTake(reader: ByteReader): Take | undefined {
  const key = reader.text(reader.left)
  const cost = reader.double()
  const limit = reader.double()
  const windowMs = reader.double()
  const operation = operations.at(reader.byte())
  const isValid = Number.isFinite(cost) && limit > 0 && windowMs > 0 && Number.isFinite(windowMs)
  return isValid && operation !== undefined ? { key, operation, cost, limit, windowMs } : undefined
}

function readAll<Item>(
  reader: ByteReader,
  read: (reader: ByteReader) => Item | undefined,
): Item[] | undefined {
  const items: Item[] = []
  while (reader.left > 0 && !reader.failed) {
    const item = read(reader)
    if (item === undefined) return undefined
    items.push(item)
  }
  return reader.failed ? undefined : items
}
