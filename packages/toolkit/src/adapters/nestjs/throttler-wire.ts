import type { Codec } from '../../limiter/owned/wire.ts'
import type { Copy, Hit, Recorded } from './hit-log.ts'

/** The wire format of every throttler record: one string followed by finite numbers. */
type Row = readonly [text: string, ...numbers: number[]]

function rows<Item>(min: number, of: (item: Item) => Row, from: (row: Row) => Item): Codec<Item> {
  return {
    write(writer, item) {
      const [text, ...numbers] = of(item)
      writer.text(text).uint(numbers.length)
      for (const number of numbers) writer.double(number)
    },
    read(reader) {
      const text = reader.text(reader.left)
      const numbers = Array.from({ length: reader.count(8) }, () => reader.double())
      const isValid = numbers.length >= min && numbers.every(Number.isFinite)
      return isValid ? from([text, ...numbers]) : undefined
    },
  }
}

export const takes = rows<Hit>(
  4,
  ({ key, ttlMs, limit, blockMs, reserve }) => [key, ttlMs, limit, blockMs, reserve],
  ([key, ttlMs, limit, blockMs, reserve]) => ({ key, ttlMs, limit, blockMs, reserve }),
)

export const results = rows<Recorded>(
  6,
  (r) => [
    '',
    r.totalHits,
    r.timeToExpire,
    +r.isBlocked,
    r.timeToBlockExpire,
    r.reserved ?? 0,
    r.lastsMs ?? 0,
  ],
  ([, totalHits, timeToExpire, blocked, timeToBlockExpire, reserved, lastsMs]) => {
    return { totalHits, timeToExpire, isBlocked: blocked > 0, timeToBlockExpire, reserved, lastsMs }
  },
)

export const copies = rows<Copy>(
  3,
  ({ key, version, resetsMs, blockedMs, hitsMs }) => [key, version, resetsMs, blockedMs, ...hitsMs],
  ([key, version, resetsMs, blockedMs, ...hitsMs]) => ({
    key,
    version,
    resetsMs,
    blockedMs,
    hitsMs,
  }),
)
