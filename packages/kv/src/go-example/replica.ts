import { Buffer } from 'node:buffer'
import { type BatchSource, Saver, type Taken } from '../driver/saver.ts'
import { KvError } from '../errors.ts'
import { kvLimits } from '../limits.ts'
import { CopyMachine } from '../replica/copy-machine.ts'
import type { Storage } from '../storage/storage.ts'
import type { Entry } from '../store.ts'
import { putOf } from '../watching/change-log.ts'
import { Listeners } from '../watching/listeners.ts'
import { decodeItem, encodeItem, Items } from './items.ts'

/**
 * The maximum size of the map as JSON. A push/pull with the map and all members must fit into 20
 * MiB.
 */
const MAX_STATE_BYTES = 16 * 1024 * 1024

interface LocalWrite {
  readonly key: string
  readonly entry: Entry | undefined
  readonly before: Entry | undefined
}

interface Batch {
  readonly keys: ReadonlySet<string>
  readonly written: readonly LocalWrite[]
  readonly bytes: number
}

/** Holds this member's copy of the map, stores its changes, and reports them to the listeners. */
export class ExampleReplica implements BatchSource<Batch> {
  readonly items = new Items()
  readonly copy = new CopyMachine()
  readonly listeners: Listeners
  readonly maxBytes: number
  readonly saver: Saver<Batch>
  isFull = false
  waitingBytes = 0
  private readonly storage: Storage | undefined
  /**
   * The prefix of every entry version that this process assigns. It is the start time, so that the
   * versions assigned after a restart sort after the older ones.
   */
  private readonly instanceId = Date.now().toString(16).padStart(12, '0')
  private versions = 0
  /** The changed keys that are in no batch yet, and the size of those changes. */
  private unsaved = new Set<string>()
  private unsavedBytes = 0
  private written: LocalWrite[] = []

  constructor(maxBytes: number, storage: Storage | undefined) {
    this.maxBytes = maxBytes
    this.storage = storage
    this.saver = new Saver(storage, this)
    this.listeners = new Listeners(this.instanceId)
    if (storage?.damage === undefined) return
    this.listeners.warn('damaged', storage.damage.text)
    this.copy.damaged()
  }

  /** Loads the stored entries. Call this before any other method. @throws KvError ERR_KV_STORAGE */
  async load(): Promise<void> {
    for await (const entries of this.storage?.load() ?? []) {
      for (const entry of entries) {
        const item = decodeItem(entry)
        if (item === undefined) throw foreignError()
        if (this.checkRoom(item.key, item.value)) this.items.set(item)
      }
    }
  }

  /**
   * Applies a local write and returns its version. Wait for `saver.stored()` before you send the
   * write to other members.
   */
  write(key: string, value: Buffer | undefined, origin: string): string {
    const before = this.items.get(key)
    const version = this.apply(key, value, origin)
    this.written.push({ key, entry: this.items.get(key), before })
    return version
  }

  /** Changes the map, notifies the listeners, and schedules the change to be stored. */
  apply(key: string, value: Buffer | undefined, origin: string): string {
    const version = `${this.instanceId}-${(this.versions++).toString(16).padStart(10, '0')}`
    if (value !== undefined) this.set({ key, value, version, origin, modifiedAt: Date.now() })
    else if (this.items.delete(key)) {
      this.listeners.changed({ type: 'delete', key, version, origin })
    }
    if (this.isFull && value === undefined) this.setFull(false)
    const bytes = key.length + (value?.length ?? 0)
    this.unsaved.add(key)
    this.unsavedBytes += bytes
    this.waitingBytes += bytes
    this.saver.soon()
    return version
  }

  private set(entry: Entry): void {
    this.items.set(entry)
    this.listeners.changed(putOf(entry))
  }

  take(): Taken<Batch> {
    const batch = { keys: this.unsaved, written: this.written, bytes: this.unsavedBytes }
    this.unsaved = new Set()
    this.unsavedBytes = 0
    this.written = []
    return this.encoded(batch)
  }

  takeDeletes(): Taken<Batch> | undefined {
    const written = this.written.splice(0)
    const deleted = [...this.unsaved].filter((key) => this.items.get(key) === undefined)
    const keys = new Set([...deleted, ...written.map(({ key }) => key)])
    for (const key of keys) this.unsaved.delete(key)
    return keys.size === 0 ? undefined : this.encoded({ keys, written, bytes: 0 })
  }

  private encoded(batch: Batch): Taken<Batch> {
    const entries = [...batch.keys].map((key) => {
      const item = this.items.get(key)
      return { key: Buffer.from(key), record: item && encodeItem(item) }
    })
    return { batch, records: { entries } }
  }

  saved({ bytes }: Batch): void {
    this.waitingBytes -= bytes
  }

  refused(batches: readonly Batch[]): void {
    const written = [...batches.flatMap((batch) => batch.written), ...this.written]
    this.written = []
    for (const { keys, bytes } of batches) {
      for (const key of keys) this.unsaved.add(key)
      this.unsavedBytes += bytes
    }
    for (const { key, entry, before } of written.reverse()) {
      if (this.items.get(key) !== entry) continue
      if (before !== undefined) this.set(before)
      else if (entry !== undefined && this.items.delete(key)) {
        const { version, origin } = entry
        this.listeners.changed({ type: 'delete', key, version, origin })
      }
    }
    this.saver.soon()
  }

  refusalChanged(refusal: KvError | undefined): void {
    this.listeners.refusalChanged(refusal)
  }

  get bytes(): number {
    return this.items.bytes + this.items.size * kvLimits.entryOverheadBytes
  }

  private hasRoom(key: string, value: Uint8Array): boolean {
    const state = this.items.bytesWith(key, value)
    if (state > MAX_STATE_BYTES) return false
    const count = this.items.size + (this.items.get(key) === undefined ? 1 : 0)
    return state + count * kvLimits.entryOverheadBytes <= this.maxBytes
  }

  /**
   * Returns whether the value fits. If it does not, the store becomes full. The listeners are
   * notified unless it was full already.
   */
  checkRoom(key: string, value: Uint8Array): boolean {
    const hasRoom = this.hasRoom(key, value)
    if (!hasRoom && !this.isFull) this.setFull(true)
    return hasRoom
  }

  private setFull(full: boolean): void {
    this.isFull = full
    this.listeners.enqueue('full', { full, bytes: this.bytes, maxBytes: this.maxBytes })
    if (full) this.listeners.warn('full', this.fullError().message)
  }

  fullError(): KvError {
    const limit = Math.min(this.maxBytes, MAX_STATE_BYTES)
    return new KvError(
      'ERR_KV_FULL',
      `The store is full and refuses writes. It takes ${this.bytes} of ${this.maxBytes} bytes in memory, and ${this.items.bytes} of ${MAX_STATE_BYTES} bytes on the wire when a member joins. Delete keys.`,
      { bytes: this.bytes, limit },
    )
  }
}

function foreignError(): KvError {
  return new KvError(
    'ERR_KV_STORAGE',
    'The stored data was written with another wire format. Use that one, or another data directory.',
    { reason: 'wire' },
  )
}
