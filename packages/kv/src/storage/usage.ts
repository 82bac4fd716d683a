import { stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { namesIn } from './snapshot.ts'

export const MIB = 1_048_576
/** The size at which LevelDB turns its log of recent writes into a table. */
export const LOG_BYTES = 4 * MIB
/** LevelDB compacts in steps. A step writes about this much at most, and then deletes its input. */
const STEP_BYTES = 32 * MIB

/** The sizes of a database's files. */
export interface Usage {
  /**
   * The size of the tables and logs, which contain the current records as well as overwritten and
   * deleted ones.
   */
  readonly recordBytes: number
  /** The files `MANIFEST` and `LOG`, to which LevelDB appends a report of every compaction. */
  readonly reportBytes: number
}

export async function usageOf(path: string): Promise<Usage> {
  const usage = { recordBytes: 0, reportBytes: 0 }
  const add = async (name: string): Promise<void> => {
    // A compaction may have deleted the file since the directory was listed.
    const { size } = await stat(join(path, name)).catch(() => ({ size: 0 }))
    if (name.endsWith('.ldb') || name.endsWith('.log')) usage.recordBytes += size
    if (name === 'LOG' || name.startsWith('MANIFEST')) usage.reportBytes += size
  }
  await Promise.all((await namesIn(path)).map(add))
  return usage
}

export async function freeBytes(path: string): Promise<number> {
  const { bavail, bsize } = await statfs(path)
  return bavail * bsize
}

/** The free space that LevelDB needs to compact a database whose current records have this size. */
export function roomToCompact(liveBytes: number): number {
  return Math.min(liveBytes, STEP_BYTES) + LOG_BYTES
}

/**
 * The free disk space that the store needs to keep accepting writes: room for new logs, for
 * overwritten records, and for the compaction that removes them.
 */
export function roomToContinue(liveBytes: number): number {
  return 3 * LOG_BYTES + liveBytes / 4 + roomToCompact(liveBytes)
}
