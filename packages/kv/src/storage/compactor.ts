import { Buffer } from 'node:buffer'
import { statfs } from 'node:fs/promises'
import type { Database } from './database.ts'
import type { Ledger } from './ledger.ts'

const ALL_KEYS = [Buffer.from([0]), Buffer.from([255])] as const
/** The size of LevelDB's log. Freeing less is not worth a compaction. */
const LOG_BYTES = 4 * 1_048_576

/**
 * Frees the disk space of deleted values. LevelDB compacts only after megabytes of new writes, and
 * deletions are tiny. We compact when the records have shrunk by half, so that a compaction keeps
 * fewer bytes than it frees.
 */
export class Compactor {
  private readonly database: Database
  private readonly ledger: Ledger
  /** The largest size since the last compaction. At first it is the size of the tables. */
  private peakBytes = 0
  private hasMeasured = false
  private isRunning = false

  constructor(database: Database, ledger: Ledger) {
    this.database = database
    this.ledger = ledger
  }

  /** Never rejects. Writes go on meanwhile, and closing the database waits for a compaction. */
  async afterWrite(): Promise<void> {
    const { database, ledger } = this
    this.peakBytes = Math.max(this.peakBytes, ledger.bytes)
    if (this.isRunning) return
    this.isRunning = true
    try {
      const tableBytes = this.hasMeasured ? 0 : await database.approximateSize(...ALL_KEYS)
      this.hasMeasured = true
      this.peakBytes = Math.max(this.peakBytes, tableBytes)
      while (this.peakBytes > 2 * ledger.bytes + LOG_BYTES && (await this.hasRoom())) {
        this.peakBytes = ledger.bytes
        // LevelDB chooses the levels before it turns its log into a table. An empty range does only that.
        await database.compactRange(ALL_KEYS[0], ALL_KEYS[0])
        await database.compactRange(...ALL_KEYS)
      }
    } catch {
      // The database was closed, or the disk fails, which the next write reports.
    }
    this.isRunning = false
  }

  /** After a compaction that has filled the disk, LevelDB refuses all writes. */
  private async hasRoom(): Promise<boolean> {
    const { bavail, bsize } = await statfs(this.database.location)
    return bavail * bsize > this.ledger.bytes + LOG_BYTES
  }
}
