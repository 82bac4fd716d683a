import { stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { isMissing } from './disk.ts'
import { namesIn } from './folders.ts'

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
  /** The size of the tables alone. */
  readonly tableBytes: number
  /** The files `MANIFEST` and `LOG`, to which LevelDB appends a report of every compaction. */
  readonly reportBytes: number
}

export async function usageOf(path: string): Promise<Usage> {
  const usage = { recordBytes: 0, tableBytes: 0, reportBytes: 0 }
  const add = async (name: string): Promise<void> => {
    // A compaction may have deleted the file since the directory was listed.
    const { size } = await stat(join(path, name)).catch((error: unknown) => {
      if (isMissing(error)) return { size: 0 }
      throw error
    })
    if (name.endsWith('.ldb')) usage.tableBytes += size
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

/** The free space that a repair needs at most, for a second copy of the records and for its log. */
export async function roomToRepair(path: string): Promise<number> {
  const { recordBytes } = await usageOf(path)
  return recordBytes + roomToCompact(recordBytes)
}

/** Compares the needed and the free space, in words that follow "It needs". */
export function roomText(neededBytes: number, free: number): string {
  const needed = `${Math.ceil(neededBytes / MIB)} MiB of free space`
  // At a used-up quota, the disk may report free space that this user cannot have.
  return free >= neededBytes ? needed : `${needed}, and has ${Math.floor(free / MIB)} MiB`
}
