import type { Memberlist } from '@hearsay/memberlist'
import { nextTurn, notAMember } from '@hearsay/memberlist/internal'
import { checkPrefix, checkRange, checkVersionGiven, valueBytes } from '../checks.ts'
import { systemRuntime } from '../driver/runtime.ts'
import type { Saver } from '../driver/saver.ts'
import { KvError } from '../errors.ts'
import { kvLimits } from '../limits.ts'
import type {
  Entry,
  ForgetResult,
  KeyPage,
  KeyValueStore,
  KvEventMap,
  KvEventName,
  KvStats,
  ListOptions,
  ReadyOptions,
  ReadyResult,
  StoreLinks,
  UpdateOptions,
  UpdateResult,
  WatchOptions,
  WriteOptions,
  WriteResult,
} from '../store.ts'
import type { Listeners } from '../watching/listeners.ts'
import { Watcher } from '../watching/watcher.ts'
import { Departure, type Handover, noHandover, type Sender } from './departure.ts'
import { type StoreCopy, waitForCopy } from './readiness.ts'
import { type AttemptOptions, type ChangeValue, Updates } from './updates.ts'

export interface EntryPage {
  /** The values may be the store's own, so the application must get copies. */
  readonly entries: Entry[]
  /** The key after which the next page starts, or undefined on the last page. */
  readonly next: string | undefined
}

export interface BatchEntry {
  readonly key: string
  readonly value: Uint8Array
  readonly expiresAt: number | undefined
}

export interface BatchResult {
  /** The number of entries that were written and stored. */
  keys: number
  /** The total size of their values. */
  bytes: number
  /** Why the other entries failed. An error of the disk is listed once for all entries. */
  readonly errors: unknown[]
}

/**
 * Deletes a key that this member does not have, in case a write of that key is still in transit.
 * Each such delete leaves a tombstone, so many of them could fill the store. The native store
 * therefore limits the space for these tombstones. While that space is used up, it skips the delete
 * and emits a warning. In the Go example's store, the call does nothing.
 * @returns whether the delete was recorded
 * @throws KvError ERR_KV_FULL or ERR_KV_STORAGE instead of skipping a delete that asks for `acks`
 */
export async function deleteAbsent(
  store: KeyValueStore,
  key: string,
  options: WriteOptions = {},
): Promise<boolean> {
  if (store instanceof BaseStore) return await store.deleteAbsent(key, options)
  await store.delete(key, options)
  return true
}

export function copyOf(store: KeyValueStore): StoreCopy {
  return (store as KeyValueStore & Pick<BaseStore, 'copy'>).copy
}

/** Keeps a store's warnings off stderr, for a caller that adds its listener later. */
export function holdWarnings(store: KeyValueStore): void {
  if (store instanceof BaseStore) store.listeners.printable.clear()
}

/**
 * The code that the native store and the Go example's store share: listing, watching, events,
 * waiting for the disk, `ready` and `close`.
 */
export abstract class BaseStore implements AsyncDisposable {
  readonly listeners: Listeners
  private readonly saver: Pick<Saver<never>, 'hasDisk' | 'isDiskFull' | 'refusal' | 'stored'>
  private readonly watchers = new Set<Watcher>()
  private readonly counts = { writes: 0, waitingWrites: 0, watcherResets: 0 }
  private readonly writesRefused: Record<string, number> = {}
  private readonly updates: Updates
  private attaching: Promise<void> | undefined
  protected member: Memberlist | undefined
  private departure: Departure | undefined
  private closing: Promise<void> | undefined

  constructor(
    listeners: Listeners,
    saver: Pick<Saver<never>, 'hasDisk' | 'isDiskFull' | 'refusal' | 'stored'>,
    clock = systemRuntime.clock,
  ) {
    this.listeners = listeners
    this.saver = saver
    this.updates = new Updates(
      {
        get: (key) => this.get(key),
        write: (key, value, options) => this.counted(() => this.write(key, value, options)),
      },
      clock,
    )
    // Opening can cause warnings, so give the caller a turn in which to add a listener.
    nextTurn(() => listeners.printUndelivered())
  }

  get refusal(): KvError | undefined {
    return this.saver.refusal
  }

  async attach(list: Memberlist, links?: StoreLinks): Promise<void> {
    this.checkOpen()
    const mistake = notAMember('store.attach', list)
    if (mistake !== undefined) throw new KvError('ERR_KV_OPTION', mistake)
    if (this.attaching !== undefined) {
      throw new KvError('ERR_KV_OPTION', 'The store is attached to a memberlist already.')
    }
    this.attaching = this.connect(list, links).then((sender) => {
      this.member = list
      this.departure = new Departure(list, sender, {
        writes: () => this.counts.writes,
        warn: (text) => this.listeners.warn('unsent', text),
      })
    })
    await this.attaching
  }

  async ready(options: ReadyOptions = {}): Promise<ReadyResult> {
    this.checkOpen()
    await this.attaching
    const { member, copy } = this
    if (member !== undefined)
      return await waitForCopy(member, copy, options, () => this.checkOpen())
    throw new KvError('ERR_KV_OPTION', 'Call store.attach(list) before store.ready().')
  }

  async forget(name: string): Promise<ForgetResult> {
    this.checkOpen()
    await this.attaching
    if (this.member !== undefined) return await this.forgetMember(name)
    throw new KvError('ERR_KV_OPTION', 'Call store.attach(list) before store.forget().')
  }

  abstract get(key: string): Entry | undefined

  put(key: string, value: Uint8Array | string, options: WriteOptions = {}): Promise<WriteResult> {
    return this.counted(() => this.write(key, valueBytes(value), checkVersionGiven(options)))
  }

  delete(key: string, options: WriteOptions = {}): Promise<WriteResult> {
    const write = (): Promise<WriteResult> => this.write(key, undefined, checkVersionGiven(options))
    // The delete may have failed with a batch that did not fit. The second attempt gets its own batch.
    const again = (error: unknown): Promise<WriteResult> => {
      if (this.saver.isDiskFull && error === this.refusal) return write()
      throw error
    }
    return this.counted(() => write().catch(again))
  }

  update(key: string, change: ChangeValue, options: UpdateOptions = {}): Promise<UpdateResult> {
    return this.updates.run(key, change, options)
  }

  abstract deleteAbsent(key: string, options: WriteOptions): Promise<boolean>

  abstract stats(): KvStats

  abstract get copy(): StoreCopy

  list({ prefix = '', limit = 100, after }: ListOptions = {}): KeyPage {
    checkPrefix(prefix)
    checkRange('limit', limit, 1, kvLimits.pageEntries)
    const { entries, next } = this.page(prefix, after ?? undefined, limit)
    return {
      entries: entries.map(({ value, ...head }) => ({ ...head, bytes: value.length })),
      next,
    }
  }

  watch({ key, prefix = '', since, signal }: WatchOptions = {}): Watcher {
    checkPrefix(prefix)
    // `get` throws if the key is invalid.
    if (key !== undefined) this.get(key)
    const log = this.listeners.changes
    const source = {
      log,
      selection: key === undefined ? { prefix } : { key },
      page: (after: string | undefined, max: number) => {
        if (key === undefined) return this.page(prefix, after, max)
        const entry = this.get(key)
        return { entries: entry === undefined ? [] : [entry], next: undefined }
      },
      reset: () => this.counts.watcherResets++,
      closed: (watcher: Watcher) => this.watchers.delete(watcher),
    }
    const watcher = new Watcher(source, since === undefined ? log.end : log.place(since), signal)
    if (this.isClosed) watcher.close()
    if (!watcher.isClosed) this.watchers.add(watcher)
    return watcher
  }

  on<Name extends KvEventName>(name: Name, listener: (event: KvEventMap[Name]) => void): this {
    this.listeners.on(name, listener)
    return this
  }

  off<Name extends KvEventName>(name: Name, listener: (event: KvEventMap[Name]) => void): this {
    this.listeners.off(name, listener)
    return this
  }

  /** @internal Node's `once` and `on` of `node:events` remove their listeners by this name. */
  removeListener<Name extends KvEventName>(
    name: Name,
    listener: (event: KvEventMap[Name]) => void,
  ): this {
    return this.off(name, listener)
  }

  /** Sends this store's writes to the other members now, as leaving would, but with no time limit. */
  async handOver(): Promise<Handover> {
    return (await this.departure?.send()) ?? noHandover
  }

  close(): Promise<void> {
    this.closing ??= this.end()
    return this.closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  private async end(): Promise<void> {
    await this.attaching?.catch(() => undefined)
    await this.departure?.close()
    await this.stop()
    for (const watcher of [...this.watchers]) watcher.close()
    this.listeners.printUndelivered()
  }

  protected get isClosed(): boolean {
    return this.closing !== undefined
  }

  protected get waitingWrites(): number {
    return this.counts.waitingWrites
  }

  protected get ownStats(): Pick<
    KvStats,
    'writes' | 'writesRefused' | 'waitingWrites' | 'watchers' | 'watcherResets'
  > {
    const { counts, watchers, writesRefused } = this
    return { ...counts, watchers: watchers.size, writesRefused: { ...writesRefused } }
  }

  protected abstract connect(list: Memberlist, links: StoreLinks | undefined): Promise<Sender>

  /** The Go example's protocol never waits for a member that went away. */
  protected forgetMember(_name: string): Promise<ForgetResult> {
    return Promise.resolve({ wasKnown: false, notTold: [] })
  }

  /** Stops replicating and closes the storage. It runs after the last writes were handed over. */
  protected abstract stop(): Promise<void>

  /** Returns up to `max` entries with this prefix whose keys follow `after`, in byte order. */
  protected abstract page(prefix: string, after: string | undefined, max: number): EntryPage

  /** Writes the key, or deletes it if `value` is undefined. */
  protected abstract write(
    key: string,
    value: Uint8Array | undefined,
    options: AttemptOptions,
  ): Promise<WriteResult>

  protected checkWritable(deletedKey?: string): void {
    this.checkOpen()
    this.checkKept(deletedKey)
  }

  /**
   * Throws if a write would be lost. A store that is closing still makes the writes that wait.
   * @param deletedKey the key, if the write is a delete. A full disk accepts a delete that frees room
   */
  protected checkKept(deletedKey?: string): void {
    if (this.saver.isDiskFull && deletedKey !== undefined && this.get(deletedKey)) return
    if (this.refusal !== undefined) throw this.refusal
    if (this.saver.hasDisk || this.member?.internal.hasStopped !== true) return
    throw new KvError(
      'ERR_KV_CLOSED',
      "The store's member has left, and the store has no disk, so the write would be lost. Stop writing before you leave.",
    )
  }

  /** Resolves when the write that was just made is stored. @throws KvError ERR_KV_STORAGE */
  protected async stored(): Promise<void> {
    this.counts.writes++
    this.counts.waitingWrites++
    try {
      await this.saver.stored()
    } finally {
      this.counts.waitingWrites--
    }
  }

  /**
   * Calls `write` for each entry, and then waits for the disk once. The statistics count each entry
   * as a write of its own.
   * @param write changes the key in memory, or throws
   */
  protected async writeAll(
    entries: Iterable<BatchEntry>,
    write: (entry: BatchEntry) => void,
  ): Promise<BatchResult> {
    const result: BatchResult = { keys: 0, bytes: 0, errors: [] }
    for (const entry of entries) {
      try {
        write(entry)
        this.counts.writes++
        this.counts.waitingWrites++
        result.keys++
        result.bytes += entry.value.length
      } catch (error) {
        this.countRefused(error)
        result.errors.push(error)
      }
    }
    try {
      if (result.keys > 0) await this.saver.stored()
      return result
    } catch (error) {
      this.countRefused(error, result.keys)
      return { keys: 0, bytes: 0, errors: [...result.errors, error] }
    } finally {
      this.counts.waitingWrites -= result.keys
    }
  }

  private checkOpen(): void {
    if (!this.isClosed) return
    throw new KvError('ERR_KV_CLOSED', 'The store was closed. Open another one.')
  }

  protected async counted(write: () => Promise<WriteResult>): Promise<WriteResult> {
    try {
      return await write()
    } catch (error) {
      this.countRefused(error)
      throw error
    }
  }

  private countRefused(error: unknown, writes = 1): void {
    const code = error instanceof KvError ? error.code : 'unexpected'
    this.writesRefused[code] = (this.writesRefused[code] ?? 0) + writes
  }
}
