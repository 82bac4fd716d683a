import { Buffer } from 'node:buffer'
import type { FileHandle } from 'node:fs/promises'
import type { CheckedEntries } from './checked-entries.ts'
import { ledgerKey, spaces, storedKey, storedValue } from './checked-record.ts'
import { closingOnFailure } from './closing-on-failure.ts'
import { Compactor } from './compactor.ts'
import { type Database, type Operation, writeDurably } from './database.ts'
import { type Inspection, inspect, inspectLastBatch } from './inspection.ts'
import { encodeLine, type Ledger } from './ledger.ts'
import { openSafely } from './opening.ts'
import { Presence } from './presence.ts'
import type { StorageBatch } from './storage.ts'
import { confirm, confirmedPath, openWitness } from './witness.ts'

/** How to reopen a database without reading its records again. */
export const lastBatchOnly = { check: inspectLastBatch, checksTables: false }

/**
 * A database that is open for writing. It keeps a ledger and a witness, so that the next start can
 * detect lost data. The ledger is a count and checksum of all records, which `write` updates. The
 * witness is a file with the number of the last batch, which `confirm` updates.
 */
export class Files implements AsyncDisposable {
  database: Database
  compactor: Compactor
  presence: Presence
  private readonly ledger: Ledger
  private readonly witness: FileHandle

  private constructor(database: Database, witness: FileHandle, ledger: Ledger) {
    this.database = database
    this.witness = witness
    this.ledger = ledger
    this.compactor = new Compactor(database, ledger)
    this.presence = new Presence(database)
  }

  /** Opens the database with `openSafely`, and reads and checks all its records. */
  static async open(
    path: string,
    { entries, storedSequence }: { entries?: CheckedEntries; storedSequence?: number },
  ): Promise<{ files: Files; found: Inspection; repairedFault?: string }> {
    const { database, ...opened } = await openSafely(path, {
      check: (unchecked, minSequence) => inspect(unchecked, minSequence, entries),
      storedSequence,
    })
    const witness = await closingOnFailure(database, () => openWitness(confirmedPath(path)))
    const files = new Files(database, witness, opened.found.ledger)
    // The first check records which files are ours.
    await files.presence.isInDoubt()
    return { files, ...opened }
  }

  get sequence(): number {
    return this.ledger.line.sequence
  }

  get liveBytes(): number {
    return this.ledger.liveBytes
  }

  /** @param maxBytes the size limit of the store, which decides when the files are compacted */
  async write(batches: readonly StorageBatch[], maxBytes: number): Promise<void> {
    await this.compactor.beforeWrite(maxBytes)
    if (this.compactor.isReopeningDue) await this.reopen()
    const bytesBefore = this.ledger.liveBytes + this.ledger.deadBytes
    const operations: Operation[] = []
    for (const { entries = [], meta = [] } of batches) {
      for (const { key, record } of entries) {
        this.prepare(storedKey(spaces.entry, key), record, operations)
      }
      for (const [name, record] of meta) {
        this.prepare(storedKey(spaces.meta, Buffer.from(name)), record, operations)
      }
    }
    this.ledger.advance()
    operations.push({ type: 'put', key: ledgerKey, value: this.storedLine })
    await writeDurably(this.database, operations)
    this.presence.hasWritten = true
    const writtenBytes = this.ledger.liveBytes + this.ledger.deadBytes - bytesBefore
    this.compactor.afterWrite(writtenBytes)
  }

  private get storedLine(): Buffer {
    return storedValue(ledgerKey, encodeLine(this.ledger.line))
  }

  /**
   * Reopens the database, so that LevelDB replaces its ever-growing files `LOG` and `MANIFEST`. The
   * records are not checked again.
   */
  private async reopen(): Promise<void> {
    const { location } = this.database
    await this.database.close()
    const { database, found } = await openSafely(location, {
      ...lastBatchOnly,
      storedSequence: this.sequence,
    })
    this.database = database
    this.presence = new Presence(database)
    await this.presence.isInDoubt()
    this.compactor = new Compactor(this.database, this.ledger)
    // The lock was released for a moment, in which another process could have written.
    if (found.sequence !== this.sequence) {
      throw new Error('its content changed while it was being reopened')
    }
  }

  /**
   * Records the number of the last batch in a file outside the database (the witness), so that the
   * next start can detect lost batches. Call this after `write`. The write can be acknowledged
   * without waiting for this call.
   */
  confirm(): Promise<void> {
    return confirm(this.witness, this.sequence)
  }

  private prepare(key: Buffer, record: Uint8Array | undefined, operations: Operation[]): void {
    if (record === undefined) {
      if (this.ledger.delete(key)) operations.push({ type: 'del', key })
      return
    }
    const value = storedValue(key, record)
    this.ledger.set(key, value)
    operations.push({ type: 'put', key, value })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.witness.close()
    } finally {
      await this.database.close()
    }
  }
}
