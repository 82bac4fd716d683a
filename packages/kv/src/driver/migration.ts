import { Buffer } from 'node:buffer'
import { KvError } from '../errors.ts'
import type { ReplicaHistory } from '../replica/history.ts'
import { encodeHistory } from '../replica/meta.ts'
import type { Write } from '../replica/write.ts'
import type { Storage } from '../storage/storage.ts'
import { FORMAT_1_META } from '../wire/format-1.ts'
import { encodeRecord } from '../wire/write.ts'

/**
 * Rewrites records of storage format 1 in the current format, with one atomic batch for each
 * element of `parts`. Every batch replaces records by equivalent ones, and loading accepts any
 * mixture of the two formats. So a crash or a full disk loses nothing, and the next start migrates
 * the rest.
 */
export async function migrate(
  storage: Storage,
  history: ReplicaHistory,
  parts: readonly (readonly Write[])[],
): Promise<void> {
  const obsolete = FORMAT_1_META.filter((name) => storage.readMeta(name) !== undefined)
  try {
    for (const part of parts) {
      await storage.write({
        entries: part.map((write) => ({
          key: Buffer.from(write.key),
          record: encodeRecord(write),
        })),
      })
    }
    if (obsolete.length === 0) return
    const removed = obsolete.map((name) => [name, undefined] as const)
    await storage.write({ meta: [encodeHistory(history), ...removed] })
  } catch (error) {
    // A store must still open for reading if its disk refuses writes. `Saver` reports that failure.
    if (!(error instanceof KvError && error.code === 'ERR_KV_STORAGE')) throw error
  }
}
