import { setImmediate } from 'node:timers/promises'
import { KvError } from '../errors.ts'
import type { CheckedEntries } from './checked-entries.ts'
import { openDatabase } from './database.ts'
import { diskIsFull, reasonOf } from './disk.ts'
import { Files } from './files.ts'
import { entriesOf } from './inspection.ts'
import { reclaim } from './reclaim.ts'
import {
  maxMetaRecords,
  type Storage,
  type StorageBatch,
  type StorageDamage,
  type StoredEntry,
} from './storage.ts'
import { freeBytes, LOG_BYTES, MIB, roomToContinue, usageOf } from './usage.ts'

/**
 * Waiting batches are grouped into one synced write until the group reaches this size. The limit
 * keeps the preparation of a write from blocking the event loop.
 */
const GROUP_BYTES = 1_048_576
const GROUP_RECORDS = 2_000

interface WaitingWrite {
  readonly batch: StorageBatch
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export interface InitialState {
  readonly meta: Map<string, Uint8Array>
  readonly damage?: StorageDamage | undefined
  /**
   * The open database. Undefined if the disk is full or read-only, so that it could not be opened
   * for writing.
   */
  readonly files?: Files
  /** The size of the current records. It is needed only if `files` is undefined. */
  readonly liveBytes?: number
  readonly entries: CheckedEntries
}

/** A `Storage` that keeps its records in LevelDB. Create it with `openStorage`. */
export class DiskStorage implements Storage {
  readonly damage: StorageDamage | undefined
  private readonly path: string
  private readonly maxBytes: number
  private readonly meta: Map<string, Uint8Array>
  /**
   * The entries that were read while opening. Undefined after they were loaded, or after a write
   * has made them outdated.
   */
  private entries: CheckedEntries | undefined
  private files: Files | undefined
  /** The size of the current records at the time when the disk began to refuse writes. */
  private liveBytes: number
  /**
   * Whether we have tried to free space on the full disk (`reclaim`). An attempt reads the whole
   * store, so we do not repeat it until the database has opened successfully.
   */
  private hasTriedReclaiming = false
  /** The batches that are not being written yet. The store limits how many there can be. */
  private waiting: WaitingWrite[] = []
  private writing: Promise<void> | undefined
  private closed: Promise<void> | undefined

  constructor(
    path: string,
    { files, entries, meta, damage, liveBytes = 0 }: InitialState,
    maxBytes: number,
  ) {
    this.path = path
    this.maxBytes = maxBytes
    this.liveBytes = liveBytes
    this.files = files
    this.entries = entries
    this.meta = meta
    this.damage = damage
  }

  get pending(): { writes: number; bytes: number } {
    const bytes = this.waiting.reduce((sum, { batch }) => sum + bytesOf(batch), 0)
    return { writes: this.waiting.length, bytes }
  }

  readMeta(name: string): Uint8Array | undefined {
    return this.meta.get(name)
  }

  async *load(): AsyncGenerator<readonly StoredEntry[]> {
    const { entries, files } = this
    this.entries = undefined
    if (entries === undefined && files !== undefined) yield* entriesOf(files.database)
    for (const part of entries?.take() ?? []) {
      yield part
      await setImmediate()
    }
  }

  write(batch: StorageBatch): Promise<void> {
    if (this.closed !== undefined) return Promise.reject(closedError())
    for (const [name, record] of batch.meta ?? []) {
      if (record === undefined) this.meta.delete(name)
      else this.meta.set(name, record)
    }
    checkMetaCount(this.meta.size)
    return new Promise((resolve, reject) => {
      this.waiting.push({ batch, resolve, reject })
      this.writing ??= this.writeAll()
    })
  }

  /**
   * Writes the waiting batches until none is left. Batches that arrive during one sync are written
   * together in the next.
   */
  private async writeAll(): Promise<void> {
    // Wait for a microtask, so that the caller's other synchronous writes join the first group.
    await Promise.resolve()
    let isRetry = false
    while (this.waiting.length > 0) {
      const group = this.takeGroup()
      try {
        this.files ??= await this.reopen()
        this.entries = undefined
        await this.files.write(
          group.map(({ batch }) => batch),
          this.maxBytes,
        )
        isRetry = false
        for (const { resolve } of group.splice(0)) resolve()
        await this.files.confirm()
      } catch (error) {
        // After a failed write, LevelDB's log may end in the middle of a record. Later records in that
        // log could not be read again. Opening the database again starts a new log.
        const files = this.files
        this.files = undefined
        this.liveBytes = files?.liveBytes ?? this.liveBytes
        await files?.[Symbol.asyncDispose]().catch(() => undefined)
        this.waiting.unshift(...group)
        isRetry = !isRetry && diskIsFull(error) && (await this.makeRoom().catch(() => false))
        if (isRetry) continue
        const refusal = await this.refusal(error)
        for (const { reject } of this.waiting.splice(0)) reject(refusal)
      }
    }
    this.writing = undefined
  }

  private takeGroup(): WaitingWrite[] {
    let count = 0
    let bytes = 0
    let records = 0
    for (const { batch } of this.waiting) {
      if (count > 0 && (bytes >= GROUP_BYTES || records >= GROUP_RECORDS)) break
      count++
      bytes += bytesOf(batch)
      records += batch.entries?.length ?? 0
    }
    return this.waiting.splice(0, count)
  }

  private async reopen(): Promise<Files> {
    // `Files.open` reads and checks the whole store, so first test cheaply whether LevelDB has room
    // to open at all.
    await (await openDatabase(this.path, { checksTables: false })).close()
    this.hasTriedReclaiming = false
    const files = await Files.open(this.path)
    if (files.fault === undefined) return files
    await files[Symbol.asyncDispose]()
    throw new Error(`it is damaged (${files.fault}); restart the process to rebuild it`)
  }

  /**
   * Frees space on a full disk by removing overwritten and deleted records. Returns whether another
   * attempt to write may succeed.
   */
  private async makeRoom(): Promise<boolean> {
    if (this.hasTriedReclaiming || this.closed !== undefined) return false
    this.hasTriedReclaiming = true
    const { recordBytes } = await usageOf(this.path)
    return recordBytes > this.liveBytes + LOG_BYTES && (await reclaim(this.path))
  }

  /**
   * Returns a sentence that says how much free space the store needs, or an empty string if the
   * disk has that much.
   */
  private async missingRoom(): Promise<string> {
    const neededMiB = Math.ceil(roomToContinue(this.liveBytes) / MIB)
    const freeMiB = Math.floor((await freeBytes(this.path)) / MIB)
    if (freeMiB >= neededMiB) return ''
    return ` It needs ${neededMiB} MiB of free space, and has ${freeMiB} MiB.`
  }

  private async refusal(error: unknown): Promise<KvError> {
    const room = diskIsFull(error) ? await this.missingRoom().catch(() => '') : ''
    const message = `${this.path} cannot be written: ${reasonOf(error).text}.${room}`
    const data = { reason: 'write', path: this.path }
    return new KvError('ERR_KV_STORAGE', message, data, error)
  }

  close(): Promise<void> {
    this.closed ??= this.closeFiles()
    return this.closed
  }

  private async closeFiles(): Promise<void> {
    await this.writing
    await this.files?.[Symbol.asyncDispose]()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

function bytesOf({ entries = [], meta = [] }: StorageBatch): number {
  let bytes = 0
  for (const { key, record } of entries) bytes += key.length + (record?.length ?? 0)
  for (const [name, record] of meta) bytes += name.length + (record?.length ?? 0)
  return bytes
}

function closedError(): KvError {
  return new KvError('ERR_KV_CLOSED', 'The storage is closed and accepts no more writes.')
}

/**
 * Meta records stay in memory, so their number is limited. Exceeding the limit is a programming
 * error.
 */
function checkMetaCount(count: number): void {
  if (count > maxMetaRecords)
    throw new RangeError(`${count} meta records; ${maxMetaRecords} at most`)
}
