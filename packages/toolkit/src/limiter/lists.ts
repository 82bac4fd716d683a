import { ByteReader, ByteWriter } from '@hearsay/memberlist/internal'
import { type Take, type Taken, takenOf } from './counts.ts'

// How takes travel. Not as JSON: a busy server asks this for each of its requests.
//
//   asked  for each take: key text | cost f64 | limit f64 | windowMs f64 | anew u8
//   told   for each take: allowed u8 | remaining f64 | resetAfterMs f64

const writer = new ByteWriter(8_192)

export function listTakes(asked: readonly { readonly take: Take }[]): Uint8Array {
  for (const { take } of asked) {
    writer.text(take.key).double(take.cost).double(take.limit).double(take.windowMs)
    writer.byte(take.anew ? 1 : 0)
  }
  return writer.take()
}

/** Counts each take of a list, up to the first one that is none. Returns the results. */
export function countListed(list: Uint8Array, count: (take: Take) => Taken): Uint8Array {
  const reader = new ByteReader(list)
  while (reader.left > 0) {
    const take = {
      key: reader.text(list.length),
      cost: reader.double(),
      limit: reader.double(),
      windowMs: reader.double(),
      anew: reader.byte() === 1,
    }
    if (reader.failed || !(take.windowMs > 0)) break
    const { allowed, remaining, resetAfterMs } = count(take)
    writer
      .byte(allowed ? 1 : 0)
      .double(remaining)
      .double(resetAfterMs)
  }
  return writer.take()
}

/** The next result; undefined: there is none. */
export function readTaken(reader: ByteReader): Taken | undefined {
  const taken = takenOf(reader.byte() === 1, reader.double(), reader.double())
  return reader.failed ? undefined : taken
}
