import { Buffer } from 'node:buffer'
import type { Database } from './database.ts'
import type { Ledger } from './ledger.ts'
import { freeBytes, LOG_BYTES, MIB, roomToCompact, roomToContinue, usageOf } from './usage.ts'

const FIRST_KEY = Buffer.from([0])
const LAST_KEY = Buffer.from([255])
/**
 * A store is compacted in ranges of keys of about this size. Given all keys at once, LevelDB may copy
 * most of the store before it deletes a table, and closing the database would wait for all of it.
 */
const RANGE_BYTES = 16 * MIB
/**
 * Compacting a range also rewrites LevelDB's newest tables. So the number of ranges is limited, and
 * a large store gets larger ranges.
 */
const MAX_RANGES = 16
/**
 * Limits the peak disk usage, as a multiple of the store's size limit. A compaction may start early
 * once the files plus the room to compact them exceed this multiple.
 *
 * Operators are told to provide twice the size limit. The margin is for writes that arrive during
 * the compaction. A lower value would pause writers even where LevelDB keeps the files small enough
 * by itself.
 */
const LIMIT_FACTOR = 1.65

/**
 * Keeps the files of a database in proportion to its current records.
 *
 * A record that was overwritten or deleted is dead, but stays in its table until LevelDB compacts
 * that table. LevelDB chooses tables by the sizes of its levels, and may never return to a range of
 * keys that is no longer written. So this class measures the files as writes come in, and compacts
 * the whole database when they are about twice as large as the current records.
 *
 * It compacts earlier if the disk is nearly full, or if the files are well above the store's size
 * limit. The manual promises operators that twice that limit is enough disk space.
 */
export class Compactor {
  /**
   * True when LevelDB's files `LOG` and `MANIFEST` have grown large. Only reopening the database
   * replaces them.
   */
  isReopeningDue = false
  private readonly database: Database
  private readonly ledger: Ledger
  /**
   * The size of all overwritten and deleted records (`Ledger.deadBytes`) at the start of the last
   * compaction. It starts at minus infinity, because earlier processes may have left any amount of
   * such records.
   */
  private compactedAtDeadBytes = Number.NEGATIVE_INFINITY
  private measuredAtDeadBytes = Number.NEGATIVE_INFINITY
  /** How many more bytes may be written before writes have to wait for the running compaction. */
  private allowanceBytes = Number.POSITIVE_INFINITY
  private running: Promise<void> | undefined

  constructor(database: Database, ledger: Ledger) {
    this.database = database
    this.ledger = ledger
  }

  /** Makes a writer wait if it outruns the compaction, since the files would then keep growing. */
  async beforeWrite(): Promise<void> {
    if (this.allowanceBytes < 0) await this.running
  }

  /**
   * Once enough records have been overwritten or deleted, measures the files and compacts them if
   * they are too large. It never rejects, and the caller need not wait for it.
   * @param maxBytes the size limit of the store
   */
  async afterWrite(writtenBytes: number, maxBytes: number): Promise<void> {
    this.allowanceBytes -= writtenBytes
    if (!this.isMeasurementDue) return
    this.running ??= this.run(maxBytes).finally(() => {
      this.running = undefined
    })
    await this.running
  }

  private get isMeasurementDue(): boolean {
    const { deadBytes, liveBytes } = this.ledger
    return !this.isReopeningDue && deadBytes - this.measuredAtDeadBytes > MIB + liveBytes / 32
  }

  private async run(maxBytes: number): Promise<void> {
    const { database, ledger } = this
    try {
      while (this.isMeasurementDue) {
        this.measuredAtDeadBytes = ledger.deadBytes
        const { recordBytes, reportBytes } = await usageOf(database.location)
        this.isReopeningDue = reportBytes > MIB + ledger.liveBytes / 64
        if (!this.isReopeningDue && (await this.shouldCompact(recordBytes, maxBytes))) {
          await this.compact(recordBytes, maxBytes)
        }
      }
    } catch {
      // Either the database was closed, or the disk is failing, which the next write reports.
    }
  }

  private async shouldCompact(recordBytes: number, maxBytes: number): Promise<boolean> {
    const { liveBytes, deadBytes } = this.ledger
    if (!exceeds(recordBytes, liveBytes)) return false
    // A compaction frees only overwritten and deleted records. Skip it if few have been added since
    // the last compaction.
    if (deadBytes - this.compactedAtDeadBytes < liveBytes / 8) return false
    const free = await freeBytes(this.database.location)
    // Do not start without enough free space: if a compaction fills the disk, LevelDB refuses all
    // further writes.
    if (free < roomToCompact(liveBytes)) return false
    const isRoomScarce = free < roomToContinue(liveBytes)
    const isNearLimit =
      exceeds(recordBytes, maxBytes) &&
      recordBytes + roomToCompact(liveBytes) > LIMIT_FACTOR * maxBytes
    return isRoomScarce || isNearLimit || recordBytes > 2 * liveBytes + LOG_BYTES
  }

  private async compact(recordBytes: number, maxBytes: number): Promise<void> {
    const { database, ledger } = this
    this.compactedAtDeadBytes = ledger.deadBytes
    // Writes continue during the compaction, so limit how much they add. They may double the size
    // of the files, but only up to the store's size limit. Near or above that limit, they may still
    // add an eighth of it. The allowance is never less than `LOG_BYTES`.
    const spareBytes = Math.min(recordBytes, maxBytes - recordBytes)
    this.allowanceBytes = Math.max(spareBytes, Math.min(recordBytes, maxBytes) / 8, LOG_BYTES)
    try {
      // First flush LevelDB's log into a table, by compacting an empty range. `compactRange`
      // chooses the levels to compact before it flushes the log, so the first real call would miss
      // that table.
      await database.compactRange(FIRST_KEY, FIRST_KEY)
      const ranges = Math.min(Math.ceil(ledger.liveBytes / RANGE_BYTES), MAX_RANGES)
      const bounds = [FIRST_KEY, ...ledger.splitKeys(ranges), LAST_KEY]
      for (let end = 1; end < bounds.length; end++) {
        await database.compactRange(bounds[end - 1], bounds[end])
      }
    } finally {
      this.allowanceBytes = Number.POSITIVE_INFINITY
    }
  }
}

/**
 * Whether the tables and logs (`recordBytes`) exceed `neededBytes` by so much that a compaction is
 * worthwhile.
 */
function exceeds(recordBytes: number, neededBytes: number): boolean {
  return recordBytes - neededBytes > neededBytes / 6 + LOG_BYTES
}
