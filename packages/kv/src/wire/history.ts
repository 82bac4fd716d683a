import { kvLimits } from '../limits.ts'
import type { OriginHistory } from '../replica/history.ts'
import { NumberRanges } from '../replica/number-ranges.ts'
import { type Field, list, record } from './fields.ts'
import { originId } from './write.ts'

/**
 * The encoding of a set of sequence numbers:
 *
 *     ranges   count uint | count x ( gap uint | length uint )
 *
 * `gap` is the distance from the end of the previous range, or from 0 for the first range. Ranges
 * must not touch, so every gap after the first is at least 2. `length` is the number of values in
 * the range, minus one. For example, 1-3 and 7 are encoded as 2 | 1 2 | 4 0.
 */
export const ranges = (max: number): Field<NumberRanges> => ({
  write: (writer, { count, all }) => {
    writer.uint(count)
    let before = 0
    for (let index = 0; index < all.length; index += 2) {
      writer.uint(all[index] - before)
      writer.uint(all[index + 1] - all[index])
      before = all[index + 1]
    }
  },
  read: (reader) => {
    const count = reader.count(2)
    if (count > max) reader.fail()
    const ends: number[] = []
    let before = 0
    for (let index = 0; index < count && !reader.failed; index++) {
      const gap = reader.uint()
      const low = before + gap
      const high = low + reader.uint()
      if (gap < (index === 0 ? 1 : 2) || high > Number.MAX_SAFE_INTEGER) reader.fail()
      ends.push(low, high)
      before = high
    }
    return new NumberRanges(reader.failed ? [] : ends)
  },
})

const origins = list(record({ originId, numbers: ranges(kvLimits.ranges) }), 9)

export const history: Field<readonly OriginHistory[]> = {
  write: (writer, value) => origins.write(writer, [...value]),
  read: (reader) => {
    const read = origins.read(reader)
    if (read.length > kvLimits.origins) reader.fail()
    return read
  },
}
