import type { Database } from './database.ts'
import { MIB } from './usage.ts'

/** LevelDB starts to merge its newest tables (level 0) at this number, and stops all writes at 12. */
const MERGE_TABLES = 4
/** LevelDB keeps level 1 at five full tables, unless it is behind. */
const LEVEL_1_TABLES = 8
/** The delay for each MiB once a merge is overdue. It doubles with every further table. */
const FIRST_DELAY_MS = 8
const MAX_DELAY_MS = 128

/**
 * Tracks how far LevelDB's own compactions are behind the writers. LevelDB lets writers run ahead by
 * 48 MiB, and then stops them for seconds. Short delays before that point give them the same rate
 * without the long pause.
 */
export class Backlog {
  private readonly database: Database
  private unpacedBytes = 0

  constructor(database: Database) {
    this.database = database
  }

  /** Whether the newest two levels, which the compaction of any range may rewrite, are overgrown. */
  get isLarge(): boolean {
    return this.tablesAt(0) >= MERGE_TABLES || this.tablesAt(1) > LEVEL_1_TABLES
  }

  /**
   * Returns how long the next write should wait after a write of this size.
   * @param shouldShrink whether a compaction is waiting for a large backlog to shrink
   */
  delayMsAfter(writtenBytes: number, shouldShrink: boolean): number {
    this.unpacedBytes += writtenBytes
    if (this.unpacedBytes < MIB) return 0
    const mebibytes = this.unpacedBytes / MIB
    this.unpacedBytes = 0
    if (shouldShrink && this.isLarge) return MAX_DELAY_MS
    const overdue = this.tablesAt(0) - MERGE_TABLES
    if (overdue <= 0) return 0
    return Math.min(mebibytes * FIRST_DELAY_MS * 2 ** (overdue - 1), MAX_DELAY_MS)
  }

  /** This call takes LevelDB's mutex on the main thread, so it is not made for every write. */
  private tablesAt(level: number): number {
    return Number(this.database.getProperty(`leveldb.num-files-at-level${level}`))
  }
}
