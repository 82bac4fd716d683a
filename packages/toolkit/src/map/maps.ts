import { EmbeddedStore, kvLimits } from '@hearsay/kv/internal'
import { RESERVED } from '../common/checks.ts'
import { Named } from '../common/named.ts'
import { afterAbout } from '../common/ticks.ts'
import type { Feature } from '../node/feature.ts'
import type { HealthReason } from '../node/health.ts'
import { listNames } from '../node/health.ts'
import { InitialCopy } from '../node/initial-copy.ts'
import { Joining } from '../node/lifecycle/joining.ts'
import type { Share } from '../node/load/memory.ts'
import type { ClusterNode } from '../node/node.ts'
import { SharedWrites } from '../node/shared-writes.ts'
import { warnOfLostSources } from './lost-sources.ts'
import { MapChanges } from './map-changes.ts'
import { MapHandover } from './map-handover.ts'
import { MapIndex, prefixOf } from './map-index.ts'
import { closedError, MAPS_FULL, MapWriter } from './map-writer.ts'
import { ReplicatedMap } from './replicated-map.ts'
import { replicate } from './replication.ts'
import { decodeStored } from './stored-value.ts'

/** Statistics for all maps together, as seen by this process. */
export interface MapStats {
  /** The number of maps that have at least one key. */
  readonly count: number
  readonly keys: number
  /** The size of the stored data, which counts against `maxBytes`. */
  readonly bytes: number
  readonly maxBytes: number
  /** Deleted and expired keys that are still remembered. */
  readonly tombstones: number
  /** The total number of keys that have expired. */
  readonly expired: number
  /** The total number of sets and deletes by this process. */
  readonly writes: number
  /** The total number of writes that too few other processes confirmed in time. */
  readonly unconfirmed: number
}

/**
 * The memory overhead of an entry in the store and the index, in addition to the bytes that count
 * against `maxBytes`.
 */
const ENTRY_BYTES = 300
/** The fraction of the maps' memory budget that tombstones (deleted and expired keys) may use. */
const TOMBSTONES = 1 / 4
const TOMBSTONE_BYTES = 400
/**
 * The prefix of the stored keys of hearsay's internal maps, which are charged to the `records`
 * memory budget.
 */
const RECORDS_PREFIX = prefixOf(RESERVED).slice(0, -1)

/**
 * Manages this process's maps. All maps share one replicated store, which every process opens when
 * it joins. Values therefore outlive the process that wrote them, and a new process has them from
 * the start.
 */
export class Maps implements Feature {
  private readonly node: ClusterNode
  private readonly opened: Named<ReplicatedMap>
  private readonly index: MapIndex
  private readonly recordsIndex: MapIndex
  private readonly changes: MapChanges
  private readonly share: Share
  private readonly sharedWrites: SharedWrites
  private store: EmbeddedStore | undefined
  private writer: MapWriter | undefined
  private handover: MapHandover | undefined

  constructor(node: ClusterNode) {
    this.node = node
    this.share = node.memory.shares.maps
    this.sharedWrites = node.use(SharedWrites)
    this.opened = new Named(node.clock)
    this.index = new MapIndex((key) => this.store?.get(key), this.share)
    this.changes = new MapChanges(node.slices, node.memory.shares.messages)
    this.share.track(() => this.store?.bytesWith(ENTRY_BYTES) ?? 0)
    const { records } = node.memory.shares
    this.recordsIndex = new MapIndex((key) => this.store?.get(key), records)
    records.track(() => this.store?.reservedBytesWith(ENTRY_BYTES) ?? 0)
  }

  async start(): Promise<void> {
    const { node, share } = this
    this.store = await EmbeddedStore.open({
      memory: {
        get room() {
          return share.room
        },
        tombstones: (TOMBSTONES * share.maxBytes) / TOMBSTONE_BYTES,
        reserve: {
          prefix: RECORDS_PREFIX,
          get room() {
            return node.memory.shares.records.room
          },
        },
      },
      clock: node.clock,
      random: node.random,
      afterAbout: (delayMs, task) => afterAbout(node.clock, delayMs, task),
      changed: (key, value, isNewKey) => this.changed(key, value, isNewKey),
      warn: ({ text }) => node.logger.warn(text),
    })
    this.writer = new MapWriter(node, this.store)
    this.handover = new MapHandover(node, this.store)
    replicate(node, this.store)
    warnOfLostSources(node, this.store)
    this.sharedWrites.attach(this.store.barrier)
    const { store } = this
    const copy = () => {
      const answer = store.copyAnswer()
      // A full store could never catch up. `reasons` reports that problem.
      return answer.isFull ? { peers: [], ahead: [] } : answer
    }
    node.use(InitialCopy).copy = copy
    node.use(Joining).waitForCopy(
      () => (copy().ahead.every((name) => node.isLost(name)) ? undefined : store.stats().bytes),
      () => copy().ahead,
    )
  }

  reasons(): HealthReason[] {
    return this.store?.stats().full === true ? [{ code: 'maps-full', message: MAPS_FULL }] : []
  }

  stats(): MapStats {
    const {
      keys = 0,
      bytes = 0,
      maxBytes = 0,
      tombstones = 0,
      expired = 0,
    } = this.store?.stats() ?? {}
    const { writes = 0, unconfirmed = 0 } = this.writer?.counts ?? {}
    return {
      count: this.index.count + this.recordsIndex.count,
      keys,
      bytes,
      maxBytes: Math.min(maxBytes, this.share.maxBytes),
      tombstones,
      expired,
      writes,
      unconfirmed,
    }
  }

  /**
   * Whether the application has the map open in this process. An unused map stops being open
   * if it is garbage collected.
   */
  isOpen(name: string): boolean {
    return this.opened.get(prefixOf(name)) !== undefined
  }

  /** The names of the maps that have keys, excluding hearsay's internal maps. */
  names(): Iterable<string> {
    return this.index.names()
  }

  keysOf(name: string): Iterable<string> {
    const prefix = prefixOf(name)
    return this.indexOf(prefix).keysOf(prefix)?.keys() ?? []
  }

  /**
   * Whether an operator's delete should be carried out: the key must be valid, and the store must
   * have room to record the delete. A key that is absent here is deleted too, because a write to it
   * may still be on its way from another process.
   */
  admitsDelete(name: string, key: string): boolean {
    const storedKey = prefixOf(name) + key
    const canExist = key.isWellFormed() && Buffer.byteLength(storedKey) <= kvLimits.keyBytes
    return canExist && this.store?.admitsDelete(storedKey) === true
  }

  get(name: string): ReplicatedMap {
    const prefix = prefixOf(name)
    const known = this.opened.get(prefix)
    if (known !== undefined) return known
    const map = this.unopened(name)
    this.opened.keep(prefix, map)
    return map
  }

  /** Gives access to a map without making it count as open. Do not add listeners to the result. */
  unopened(name: string): ReplicatedMap {
    const prefix = prefixOf(name)
    const map: ReplicatedMap = new ReplicatedMap<unknown>(name, {
      index: this.indexOf(prefix),
      slices: this.node.slices,
      write: (key, value, options) =>
        this.node.lateCalls.paced(
          this.writer?.write(name, prefix + key, value, options) ??
            Promise.reject(closedError(name)),
        ),
      used: () => this.opened.keep(prefix, map),
      failed: (error) =>
        this.node.failed(`A listener of the map "${name}"`, error, { kind: 'map', name }),
    })
    return map
  }

  async handOver(deadline: number): Promise<void> {
    await this.handover?.run(deadline)
  }

  lastCopy(): string | undefined {
    const names = Array.from(this.names(), (name) => JSON.stringify(name))
    const isLost = names.length > 0 && this.handover?.isLastCopy === true
    return isLost ? `the maps ${listNames(names)}` : undefined
  }

  exit(): string | undefined {
    this.store?.flush()
    const waiting = this.writer?.waiting ?? 0
    if (this.handover?.isUnfinished === true) return 'the maps, which may lose keys'
    return waiting > 0 ? `${waiting} writes to maps that no other process has confirmed` : undefined
  }

  async stop(): Promise<void> {
    await this.writer?.close()
    await this.store?.close()
  }

  private indexOf(prefix: string): MapIndex {
    return prefix.startsWith(RECORDS_PREFIX) ? this.recordsIndex : this.index
  }

  private changed(storedKey: string, bytes: Uint8Array | undefined, isNewKey: boolean): void {
    // A client of an agent can write any key and value to the store. Ignore a key that has no map
    // prefix, and treat a value that cannot be decoded as deleted.
    const end = storedKey.indexOf('/') + 1
    if (end === 0) return
    const value = bytes && decodeStored(bytes)
    const prefix = storedKey.slice(0, end)
    const key = storedKey.slice(end)
    const map = this.opened.get(prefix)
    const isWatched = map?.isInUse === true
    const index = this.indexOf(prefix)
    if (value !== undefined) index.put(prefix, key, isNewKey, isWatched ? value : undefined)
    else if (!index.delete(prefix, key)) return
    if (map !== undefined) this.changes.add({ map, key, value, isNewKey })
  }
}
