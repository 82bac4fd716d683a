import { KvError } from '../../src/errors.ts'
import type { Storage, StorageBatch } from '../../src/storage/storage.ts'
import { MemoryStorage } from './memory-storage.ts'

/** A storage whose disk does what the test says. */
export class CommandedStorage implements Storage {
  readonly damage = undefined
  isFull = false
  /** While the disk is full, it stores a batch that has entries, all smaller than this. */
  fittingBytes: number | undefined
  /** What was refused is there all the same, as when a disk fails to sync. */
  keepsRefused = false
  private readonly disk: MemoryStorage
  private waiting: (() => void)[] | undefined

  constructor(disk = new MemoryStorage()) {
    this.disk = disk
  }

  readMeta(name: string): Uint8Array | undefined {
    return this.disk.readMeta(name)
  }

  load(): ReturnType<Storage['load']> {
    return this.disk.load()
  }

  write(batch: StorageBatch): Promise<void> {
    const { waiting } = this
    if (waiting === undefined) return this.writeNow(batch)
    return new Promise((resolve, reject) => {
      waiting.push(() => void this.writeNow(batch).then(resolve, reject))
    })
  }

  /** What is written from now on waits until `goOn`. */
  pause(): void {
    this.waiting = []
  }

  goOn(): void {
    const waiting = this.waiting ?? []
    this.waiting = undefined
    for (const write of waiting) write()
  }

  /** What the next process finds. */
  reopen(): CommandedStorage {
    return new CommandedStorage(this.disk.reopen())
  }

  close(): Promise<void> {
    return this.disk.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  private writeNow(batch: StorageBatch): Promise<void> {
    const { fittingBytes = 0 } = this
    const fits = batch.entries?.every(({ record }) => (record?.length ?? 0) < fittingBytes)
    if (!this.isFull || (fits && batch.entries?.length)) return this.disk.write(batch)
    if (this.keepsRefused) void this.disk.write(batch)
    const data = { isFull: this.fittingBytes !== undefined }
    return Promise.reject(new KvError('ERR_KV_STORAGE', 'No space left on device.', data))
  }
}
