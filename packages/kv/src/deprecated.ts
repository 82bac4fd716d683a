// Names of the first release, kept so that programs written against it still compile and run.
import { Buffer } from 'node:buffer'
import { KvError } from './errors.ts'
import {
  maxMetaRecords,
  type Storage,
  type StorageBatch,
  type StoredEntry,
} from './storage/storage.ts'

export interface DeprecatedSettings {
  /** @deprecated Use `compareMs`. This option is its old name. */
  readonly pullMs?: number | undefined
  /** @deprecated This option has no effect. */
  readonly roundMs?: number | undefined
  /** @deprecated This option has no effect. */
  readonly announceMs?: number | undefined
  /** @deprecated This option has no effect. */
  readonly pushMs?: number | undefined
}

export const deprecatedDefaults: Readonly<Record<keyof DeprecatedSettings, number>> = {
  pullMs: 1_000,
  roundMs: 200,
  announceMs: 5_000,
  pushMs: 5,
}

const warned = new Set<string>()

/** Translates deprecated settings into current ones, and warns once about each that is used. */
export function fromDeprecated(given: DeprecatedSettings): { compareMs?: number } {
  const current: { compareMs?: number } = {}
  for (const [name, standard] of Object.entries(deprecatedDefaults)) {
    const value = given[name as keyof DeprecatedSettings] ?? standard
    // A program that spreads `defaultKvSettings` passes the default values without having chosen
    // them, so those get no warning.
    if (value === standard) continue
    if (name === 'pullMs') current.compareMs = value
    if (warned.has(name)) continue
    warned.add(name)
    const advice = name === 'pullMs' ? 'is now called compareMs' : 'has no effect any more'
    process.emitWarning(`The option ${name} of @hearsay/kv ${advice}.`, 'DeprecationWarning')
  }
  return current
}

export const deprecatedLimits = {
  /** @deprecated Use `ranges`. */
  intervals: 1_024,
  /** @deprecated This limit no longer applies. */
  announcements: 8,
  /** @deprecated This limit no longer applies. */
  gossipsPerSecond: 64,
  /** @deprecated This limit no longer applies. */
  owedAcks: 16_384,
  /** @deprecated This limit no longer applies. */
  partialMs: 600_000,
  /** @deprecated This limit no longer applies. */
  pulls: 3,
  /** @deprecated This limit no longer applies. */
  scanEntries: 20_000,
  /** @deprecated This limit no longer applies. */
  shortPullEntries: 1_000,
} as const

export interface DeprecatedStats {
  /** @deprecated Use `comparisons`. */
  readonly pulls: number
  /** @deprecated Use `comparisonsFailed`. */
  readonly pullsFailed: number
  /** @deprecated Use `dropped`. */
  readonly droppedStale: number
  /** @deprecated Always 0: the store now has only one way to compare its entries with a peer's. */
  readonly fullPulls: number
  /** @deprecated Always 0: entries are no longer reissued. */
  readonly reissued: number
}

export function deprecatedStats(
  counters: { readonly comparisons: number; readonly comparisonsFailed: number },
  droppedStale: number,
): DeprecatedStats {
  const { comparisons: pulls, comparisonsFailed: pullsFailed } = counters
  return { pulls, pullsFailed, droppedStale, fullPulls: 0, reissued: 0 }
}

/**
 * Whether a memberlist user message was sent by a store of hearsay's first release.
 * @deprecated Stores now use their own TCP connections (links), so an application no longer sees
 * their messages.
 */
export function isKvMessage(bytes: Uint8Array): boolean {
  const magic = [0xf5, 0x68, 0x6b, 0x76]
  return bytes.length > magic.length && magic.every((byte, index) => bytes[index] === byte)
}

/** @deprecated Leave out `storage`: a store without one keeps its entries in memory. */
export class MemoryStorage implements Storage {
  readonly damage = undefined
  readonly pending = { writes: 0, bytes: 0 }
  private entries = new Map<string, StoredEntry>()
  private meta = new Map<string, Uint8Array>()
  private isClosed = false

  readMeta(name: string): Uint8Array | undefined {
    return this.meta.get(name)
  }

  async *load(): AsyncIterableIterator<readonly StoredEntry[]> {
    const entries = [...this.entries.values()].sort((a, b) => Buffer.compare(a.key, b.key))
    yield await Promise.resolve(entries)
  }

  write({ entries = [], meta = [] }: StorageBatch): Promise<void> {
    if (this.isClosed) return Promise.reject(new KvError('ERR_KV_CLOSED', 'The storage is closed.'))
    for (const { key, record } of entries) {
      const text = Buffer.from(key).toString('latin1')
      if (record === undefined) this.entries.delete(text)
      else this.entries.set(text, { key, record })
    }
    for (const [name, record] of meta) {
      if (record === undefined) this.meta.delete(name)
      else this.meta.set(name, record)
    }
    if (this.meta.size > maxMetaRecords) throw new RangeError('There are too many meta records.')
    return Promise.resolve()
  }

  /** Closes this storage, and returns a new one with the same contents, as after a restart. */
  reopen(): MemoryStorage {
    const storage = new MemoryStorage()
    storage.entries = new Map(this.entries)
    storage.meta = new Map(this.meta)
    this.isClosed = true
    return storage
  }

  close(): Promise<void> {
    this.isClosed = true
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
