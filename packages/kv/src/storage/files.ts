import { Buffer } from 'node:buffer'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import type { CheckedEntries } from './checked-entries.ts'
import { spaces, storedKey, storedValue } from './checked-record.ts'
import { Compactor } from './compactor.ts'
import { type Database, type Operation, openDatabase, writeDurably } from './database.ts'
import { type Inspection, inspect, ledgerKey } from './inspection.ts'
import { encodeLine, type Ledger } from './ledger.ts'
import type { StorageBatch } from './storage.ts'
import { confirm, openWitness, readConfirmed } from './witness.ts'

export function confirmedPath(path: string): string {
  return join(path, '..', 'confirmed')
}

/**
 * A database that is open for writing. It keeps a ledger and a witness, so that the next start can
 * detect lost data. The ledger is a count and checksum of all records, which `write` updates. The
 * witness is a file with the number of the last batch, which `confirm` updates.
 */
export class Files implements AsyncDisposable {
  database: Database
  readonly meta: Map<string, Uint8Array>
  /**
   * A description of the damage, worded to fit into a sentence. Undefined if the files are intact.
   */
  readonly fault: string | undefined
  private readonly ledger: Ledger
  private compactor: Compactor
  private readonly witness: FileHandle

  private constructor(database: Database, witness: FileHandle, found: Inspection) {
    this.database = database
    this.witness = witness
    this.meta = found.meta
    this.fault = found.fault
    this.ledger = found.ledger
    this.compactor = new Compactor(database, found.ledger)
  }

  /**
   * Opens the database, and reads and checks all its records. Damage that this check finds is
   * reported in `fault`.
   * @throws KvError, or another error if the files are too damaged to open
   */
  static async open(path: string, entries?: CheckedEntries): Promise<Files> {
    const database = await openDatabase(path)
    let witness: FileHandle | undefined
    try {
      const confirmed = await readConfirmed(confirmedPath(path))
      witness = await openWitness(confirmedPath(path))
      return new Files(database, witness, await inspect(database, confirmed, entries))
    } catch (error) {
      await witness?.close()
      await database.close()
      throw error
    }
  }

  get sequence(): number {
    return this.ledger.line.sequence
  }

  get entryCount(): number {
    return this.ledger.line.count - this.meta.size
  }

  get liveBytes(): number {
    return this.ledger.liveBytes
  }

  /** @param maxBytes the size limit of the store, which decides when the files are compacted */
  async write(batches: readonly StorageBatch[], maxBytes: number): Promise<void> {
    await this.compactor.beforeWrite()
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
    const writtenBytes = this.ledger.liveBytes + this.ledger.deadBytes - bytesBefore
    void this.compactor.afterWrite(writtenBytes, maxBytes)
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
    this.database = await openDatabase(location, { createIfMissing: false, checksTables: false })
    this.compactor = new Compactor(this.database, this.ledger)
    // The lock was released for a moment, in which another process could have written.
    if (!(await this.database.get(ledgerKey))?.equals(this.storedLine)) {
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
