import { ByteWriter } from '@hearsay/memberlist/wire'
import type { Build } from '../builds.ts'
import { currentProcess } from '../scheduler.ts'
import { DATA } from './disk.ts'

/** The flags of format 1, by those of format 2: a delete, an expired write, a value, one that expires. */
const OLD_FLAGS: Readonly<Record<number, number>> = { 1: 1, 2: 6, 4: 0, 6: 4 }

/** Rewrites the data of the calling process in format 1. */
export async function rewriteInFormat1({ decodeMeta, openStorage }: Build): Promise<void> {
  const storage = await openStorage(DATA)
  const entries = []
  for await (const part of storage.load()) {
    for (const { key, record } of part) {
      entries.push({
        key,
        record: record.map((byte, index) => (index === 1 ? OLD_FLAGS[byte] : byte)),
      })
    }
  }
  const history = decodeMeta((name) => storage.readMeta(name))?.history ?? []
  const vector = new ByteWriter(256)
  vector.byte(1)
  vector.uint(history.length)
  for (const { originId, numbers } of history) {
    vector.raw(Buffer.from(originId, 'hex'))
    vector.text('member')
    vector.uint(0)
    vector.uint(numbers.count)
    for (const [index, end] of numbers.all.entries())
      vector.uint(end - (numbers.all[index - 1] ?? 0))
  }
  await storage.write({
    entries,
    meta: [
      ['history', undefined],
      ['time', undefined],
      ['self', Uint8Array.of(1)],
      ['vector', vector.take()],
    ],
  })
  await storage.close()
  currentProcess().disk.place(`${DATA}/format`, undefined)
}
