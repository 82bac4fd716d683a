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

/** The database, open for writing, with its ledger and witness: they show what is missing. */
export class Files implements AsyncDisposable {
  readonly database: Database
  readonly meta: Map<string, Uint8Array>
  /** What is wrong, as the middle of a sentence. Undefined if nothing is. */
  readonly fault: string | undefined
  private readonly ledger: Ledger
  private readonly compactor: Compactor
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
   * Reads and checks everything.
   * @throws KvError, or LevelDB's own error if the files are damaged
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

  async write(batches: readonly StorageBatch[]): Promise<void> {
    const operations: Operation[] = []
    for (const { entries = [], meta = [] } of batches) {
      for (const { key, record } of entries) {
        this.prepare(storedKey(spaces.entry, key), record, operations)
      }
      for (const [name, record] of meta) {
        this.prepare(storedKey(spaces.meta, Buffer.from(name)), record, operations)
      }
    }
    const line = storedValue(ledgerKey, encodeLine(this.ledger.advance()))
    operations.push({ type: 'put', key: ledgerKey, value: line })
    await writeDurably(this.database, operations)
    void this.compactor.afterWrite()
  }

  /** Call this after `write`. You need not wait for it. */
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
