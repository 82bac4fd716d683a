import { Buffer } from 'node:buffer'
import { KvError } from '../errors.ts'
import { kvLimits } from '../limits.ts'
import { type KvSettings, minTombstoneLifeMs } from '../settings.ts'
import { HashTree } from './hash-tree.ts'
import { ReplicaHistory } from './history.ts'
import { KeyIndex } from './key-index.ts'
import { type OwnWrite, OwnWrites } from './own-writes.ts'
import { HORIZON_KEY, isHorizon, Retention } from './retention.ts'
import { MAX_COUNTER, type Origin, type Stamp, Write, type WriteFields } from './write.ts'

/**
 * Stamps more than ten years ahead are refused, so that a later write can always have a higher
 * stamp.
 */
const FURTHEST_AHEAD_MS = 10 * 365 * 86_400_000
/**
 * A clock that shows a time before this code was released is wrong, so it is no evidence against a
 * stamp. A machine without a battery clock boots in 1970.
 */
const RELEASED_MS = 1_798_761_600_000 // 2027-01-01

/**
 * Deleting a key that this member does not have still leaves a tombstone. Such deletes by operators
 * and HTTP clients may fill only this share of the free room.
 */
const BLIND_SHARE = 1 / 16

export type TakeOutcome =
  | 'taken'
  /**
   * We have or had this write or a later write of the same key, or it is a tombstone that is too
   * old to keep.
   */
  | 'known'
  /** The write is new to us, but arrived without its value. */
  | 'value-missing'
  /** We have received this write before, and its key has been deleted since. */
  | 'deleted'
  /**
   * The write arrived without its value, and lost against a local write that is not stored yet. We
   * may still need the value, because the local write can be undone.
   */
  | 'unsettled'
  /** The write's stamp is more than ten years ahead. */
  | 'clock'
  | 'full'

export interface StateListener {
  changed(type: 'put' | 'delete' | 'expire', write: Write, isNewKey?: boolean): void
  unsaved(): void
  full(isFull: boolean): void
}

/** The memory limits that the host application sets, in addition to `maxBytes`. */
export interface MemoryLimit {
  /** How many more bytes the entries may take now. */
  readonly room: number
  /**
   * If there are more tombstones than this, the oldest are evicted by the same rules as in a full
   * store.
   */
  readonly tombstones: number
  /**
   * Keys with this prefix have a separate budget, so that they and the other keys cannot crowd each
   * other out.
   */
  readonly reserve?: { readonly prefix: string; readonly room: number }
}

/** Changes to the entries that have yet to be stored. */
export interface UnsavedChanges {
  /** The new write of each changed key, or undefined if its entry was removed. */
  readonly entries: ReadonlyMap<string, Write | undefined>
  /** The local writes among the changes, oldest first. */
  readonly written: readonly OwnWrite[]
}

const NO_LIMIT: MemoryLimit = { room: Infinity, tombstones: Infinity }

/**
 * Holds the entries of a replica, and applies writes, expiry and eviction to them. Every `time`
 * argument is the replica's time from `clock.ts`.
 */
export class ReplicaState {
  readonly settings: KvSettings
  /**
   * The latest write of each key, including deleted and expired keys. `maxBytes` limits their total
   * size, except for the keys that have a separate budget (`MemoryLimit.reserve`).
   */
  readonly entries = new HashTree()
  /**
   * The sorted index of the keys that have a value. It is undefined in a store that never lists its
   * keys.
   */
  keys: KeyIndex | undefined = new KeyIndex()
  readonly history = new ReplicaHistory()
  self: Origin
  number = 0
  readonly ownWrites: OwnWrites = new OwnWrites(this)
  /**
   * The latest time up to which we have expired values or evicted tombstones. If it lies in the
   * future, our clock was ahead.
   */
  discardedUntil = 0
  /**
   * The last time at which we had all the writes of at least one peer. After a start, it is the
   * latest timestamp among the stored entries.
   */
  caughtUpAt = 0
  /** When this process began to replicate. */
  startedMs = Infinity
  /** The earliest stamp among the writes that have come from the disk or from other members. */
  oldestForeignMs = Infinity
  /**
   * The size of the entries, without the keys that have a separate budget (`MemoryLimit.reserve`).
   */
  bytes = 0
  readonly reserved = { bytes: 0, entries: 0 }
  tombstones = 0
  expired = 0
  purged = 0
  dropped = 0
  isFull = false
  memory = NO_LIMIT
  /** The changed entries that are in no batch yet. */
  private unsaved = new Map<string, Write | undefined>()
  private readonly retention: Retention
  /**
   * One shared object for each origin, by id, which saves memory. At most `kvLimits.origins` are
   * kept.
   */
  private readonly origins = new Map<string, Origin>()
  private readonly listener: StateListener
  /** The total size of the tombstones left by deletes of absent keys. */
  private blindBytes = 0
  private missingRoom = 0
  private missingIn: MemoryLimit['reserve']

  constructor(settings: KvSettings, self: Origin, listener: StateListener) {
    this.settings = settings
    this.self = self
    this.retention = new Retention(settings)
    this.listener = listener
  }

  get keyCount(): number {
    return this.entries.size - this.tombstones
  }

  /**
   * The bytes available for new entries. Expired keys can be evicted at any time, so their fixed
   * overhead (`entryOverheadBytes`) counts as available.
   */
  get room(): number {
    const evictable = this.retention.expiredCount * kvLimits.entryOverheadBytes
    return Math.max(0, this.free + evictable)
  }

  get unsavedEntries(): UnsavedChanges['entries'] {
    return this.unsaved
  }

  get nextDeadline(): number {
    return this.retention.nextDeadline
  }

  live(key: string, time: number): Write | undefined {
    const write = this.entries.get(key)
    return write?.hasValue !== true || write.isOver(time) ? undefined : write
  }

  /**
   * Whether there is room for the tombstone of a delete of this key. If the key has a value or was
   * deleted before, the delete needs no extra room. Otherwise it must fit into `BLIND_SHARE`.
   */
  hasRoomToDelete(key: string): boolean {
    const current = this.entries.get(key)
    // Deleting an expired key counts as needing new room. The store could evict the expired entry
    // at any time, but it must keep the tombstone of a delete for a while.
    if (current !== undefined && (current.hasValue || current.isDelete)) return true
    const bytes = kvLimits.entryOverheadBytes + Buffer.byteLength(key)
    return this.blindBytes + bytes <= (this.blindBytes + this.room) * BLIND_SHARE
  }

  /**
   * Makes a local write, or deletes the key if `value` is undefined.
   * @param stampTime see `Clock.stampTime`
   * @throws KvError ERR_KV_FULL
   */
  write(
    key: string,
    value: Uint8Array | undefined,
    expiresAt: number,
    time: number,
    stampTime = time,
  ): Write {
    const current = this.entries.get(key)
    // The new write normally gets a later timestamp than the key's current write. The exception is
    // a current write that is over ten years ahead, which the other members have refused anyway.
    const floor = current !== undefined && !isTooFarAhead(current, time) ? current : undefined
    const bytes = kvLimits.entryOverheadBytes + Buffer.byteLength(key) + (value?.length ?? 0)
    if (!this.makeRoom(key, bytes, current, time)) throw fullError(this.settings.maxBytes)
    const stamp = stampAfter(floor, stampTime > time + FURTHEST_AHEAD_MS ? time : stampTime)
    return this.commit({ key, stamp, isDelete: value === undefined, expiresAt, value }, time)
  }

  /** Applies a write from another member, unless it is outdated or must be refused. */
  take(write: Write, time: number): TakeOutcome {
    const current = this.entries.get(write.key)
    const isNews =
      current === undefined || isTooFarAhead(current, time) || write.isLaterThan(current)
    if (!isNews)
      return current.isProvisional ? this.ownWrites.keepRunnerUp(write, time) : this.note(write)
    if (isTooFarAhead(write, time)) return 'clock'
    const isOver = write.isOver(time)
    if (isOver) this.endValue(write)
    // Ignore a tombstone that is old enough to be forgotten. Do not record it as received, because
    // the value that it removed may still reach us. `LongAbsence` can drop that value only if our
    // history shows that we have missed a write.
    if (current === undefined && isOver && this.isForgotten(write, time)) return 'known'
    // The history may show that we received this write before. If its key has no value now,
    // something has removed the write since. That is so even if the key has a tombstone, because
    // that tombstone is older than the write.
    const isGone = current?.hasValue !== true && this.history.has(write.origin.id, write.number)
    if (!isOver && isGone && (this.mayBeDeleted(write, time) || this.isAhead(write, time)))
      return 'deleted'
    // This check comes last, because fetching a value that we then refuse would leave every
    // comparison with its holder incomplete.
    if (write.isAnnounced(time)) return 'value-missing'
    if (!this.makeRoom(write.key, cost(write), current, time)) return 'full'
    this.own(write)
    this.replace(current?.isHeld === true ? current : undefined, write, time)
    if (current !== undefined) current.dropValue()
    return 'taken'
  }

  /** Accounts for a stored write. `Restoration` adds the write to `entries` later. */
  restore(write: Write, time: number): void {
    this.own(write)
    this.caughtUpAt = Math.max(this.caughtUpAt, write.ms)
    this.hold(write, time)
    if (write.hasValue) this.keys?.add(write.key)
    // If this entry has expired, raise `discardedUntil` to its expiry time. Some directories of
    // format 2 have a `discardedUntil` that is too low, and it must reveal a clock that was ahead.
    else this.endValue(write)
  }

  /**
   * Removes the values that have expired, and the tombstones that may be forgotten by now. One call
   * handles at most `max` entries.
   */
  endDue(time: number, max: number): void {
    for (let count = 0; count < max; count++) {
      const write = this.retention.due(time)
      if (write !== undefined) this.expireOrForget(write, time)
      else if (!this.evictSurplus(time)) return
    }
  }

  /**
   * Repairs the damage from a clock that was ahead: values expired too early, and tombstones were
   * forgotten too early. The other members do not know about this.
   *
   * We remove the entries that expired too early, so that peers send them again. But we could
   * refuse them as deleted if our history still listed them, even our own writes. So we also
   * rebuild the history from the remaining entries.
   */
  undoEarlyEnds(self: Origin, time: number): void {
    this.discardedUntil = 0
    this.retention.reset()
    this.self = self
    for (const write of [...this.entries.values()]) {
      if (!write.isHeld) continue
      const isVoid = isTooFarAhead(write, time)
      if (write.isTombstone && (isVoid || !write.isOver(time))) this.remove(write)
      else if (isVoid) this.write(write.key, write.value, write.expiresAt, time)
      // Our clock may still be ahead, so this repair may have to run again. It runs when
      // `discardedUntil` is too far in the future, but we have just reset that field. So raise
      // `discardedUntil` again for each entry that stays expired.
      if (write.isHeld && write.isTombstone) this.endValue(write)
    }
    this.history.clear()
    for (const { origin, number } of this.entries.values()) this.history.hold(origin.id, number)
  }

  /**
   * Writes a value again, with the smallest timestamp above its current one, so that later writes
   * of its key still win.
   */
  rewrite({ key, stamp, expiresAt, value }: Write, time: number): void {
    this.commit({ key, stamp: stampAfter(stamp, 0), isDelete: false, expiresAt, value }, time)
  }

  drop(write: Write): void {
    this.dropped++
    this.remove(write)
    this.listener.changed('delete', write)
  }

  undo({ write, before }: OwnWrite, time: number): void {
    if (!write.isHeld) return
    if (before !== undefined) this.replace(write, before, time)
    else {
      this.remove(write)
      if (write.hasValue) this.listener.changed('delete', write)
    }
  }

  /**
   * Applies a remote write after the local write that beat it was undone. This ignores the size
   * limit, because there may be no second chance. Our history already lists the write, so we might
   * refuse another copy as deleted.
   */
  reinstate(write: Write, time: number): void {
    const current = this.entries.get(write.key)
    if (current !== undefined && !write.isLaterThan(current)) return
    if (write.isOver(time)) this.endValue(write)
    this.own(write)
    this.replace(current, write, time)
    current?.dropValue()
  }

  note(write: Write): 'known' {
    const isHeld = this.entries.get(write.key)?.digest === write.digest
    if (!isHeld) this.history.add(write.origin.id, write.number)
    return 'known'
  }

  /** Returns the changes since the last call, which the caller must store or roll back. */
  takeUnsaved(): UnsavedChanges {
    const entries = this.unsaved
    this.unsaved = new Map()
    return { entries, written: this.ownWrites.takeWritten() }
  }

  /** Like `takeUnsaved`, but leaves all changes except the deletes and the local writes. */
  takeUnsavedDeletes(): UnsavedChanges {
    const written = this.ownWrites.takeWritten()
    const entries = new Map(written.map(({ write: { key } }) => [key, this.entries.get(key)]))
    for (const [key, write] of this.unsaved) if (write?.isDelete) entries.set(key, write)
    for (const key of entries.keys()) this.unsaved.delete(key)
    return { entries, written }
  }

  /**
   * Puts the changes that the storage has refused back among the unsaved changes, and undoes all
   * local writes that are not stored. Returns the undone writes.
   */
  rollBack(refused: readonly UnsavedChanges[], time: number): readonly OwnWrite[] {
    for (const { entries } of refused) {
      for (const key of entries.keys()) this.unsaved.set(key, this.entries.get(key))
    }
    const undone = [...refused.flatMap(({ written }) => written), ...this.ownWrites.takeWritten()]
    this.ownWrites.takeBack(undone, time)
    return undone
  }

  markUnsaved(): void {
    this.listener.unsaved()
  }

  isForgotten(write: Write, time: number): boolean {
    return this.retention.isForgotten(write, time)
  }

  /** Whether this value is so old that we could have forgotten its deletion or expiry by now. */
  isOld(write: Write, time: number): boolean {
    return this.isForgotten(write, time) || this.retention.isBehindHorizon(write, time)
  }

  /**
   * Whether any member may have deleted this value and forgotten the tombstone. A full store may
   * forget a delete's tombstone after only an hour.
   */
  mayBeDeleted(write: Write, time: number): boolean {
    if (write.ms + minTombstoneLifeMs(this.settings) <= time) return true
    // `isOld` would take a value that is only announced for one that has expired.
    if (write.isAnnounced(time)) return this.retention.isBehindHorizon(write, time)
    return this.isOld(write, time)
  }

  /**
   * Whether the timestamp is over an hour in the future (by default). It then comes from a wrong
   * clock, and the value could be of any age. Callers treat it like an old value, whose successor
   * may have expired long ago.
   */
  isAhead(write: Write, time: number): boolean {
    return write.ms > time + minTombstoneLifeMs(this.settings)
  }

  /**
   * Whether this may be a deleted value that is coming back. That is possible if we should have
   * received the write long ago, but our history of received writes is at its size limit and may
   * have forgotten it.
   */
  mayBeReturning(write: Write, time: number): boolean {
    if (!this.history.isFull || write.ms > this.caughtUpAt || write.isOver(time)) return false
    return this.isOld(write, time) && this.live(write.key, time) === undefined
  }

  /**
   * Marks the store as full if the loaded entries exceed `maxBytes`, even after allowing for
   * expired keys that can be evicted. That happens after the limit was lowered, because loading
   * ignores the limit.
   */
  checkLimit(): void {
    if (this.bytes > this.settings.maxBytes && this.room === 0) this.refuse(1, undefined)
  }

  /**
   * Clears the full state once the last refused write would fit. The host can free memory too, so
   * this is also called periodically.
   */
  checkRoom(): void {
    if (!this.isFull || this.missingRoom > (this.missingIn?.room ?? this.room)) return
    this.isFull = false
    this.listener.full(false)
  }

  private get free(): number {
    return Math.min(this.settings.maxBytes - this.bytes, this.memory.room)
  }

  private evictSurplus(time: number): boolean {
    return this.tombstones > this.memory.tombstones && this.evict(time)
  }

  private commit(
    { key, stamp, isDelete, expiresAt, value }: Omit<WriteFields, 'origin' | 'number'>,
    time: number,
  ): Write {
    const number = ++this.number
    const write = new Write({ key, stamp, origin: this.self, number, isDelete, expiresAt, value })
    const before = this.entries.get(key)
    write.keepValue()
    const isHiding = before?.hasValue === true && this.mayBeDeleted(before, time)
    this.ownWrites.add({ write, before }, isHiding)
    this.replace(before, write, time)
    return write
  }

  /**
   * Prepares a received write to be kept: copies its value out of the message's buffer, and shares
   * its origin object.
   */
  private own(write: Write): void {
    write.keepValue()
    this.oldestForeignMs = Math.min(this.oldestForeignMs, write.ms)
    const { origin } = write
    const known = this.origins.get(origin.id)
    if (known?.name === origin.name) write.origin = known
    else if (this.origins.size < kvLimits.origins) this.origins.set(origin.id, origin)
  }

  private expireOrForget(write: Write, time: number): void {
    if (write.hasValue) this.expire(write, time)
    else {
      this.purged++
      this.remove(write)
    }
  }

  /**
   * Drops the value of an expired write, and raises `discardedUntil` to its expiry time. All expiry
   * must go through here. If the clock was ahead, `discardedUntil` later reveals that and triggers
   * `undoEarlyEnds`.
   */
  private endValue(write: Write): void {
    this.discardedUntil = Math.max(this.discardedUntil, write.expiresAt)
    write.dropValue()
  }

  private expire(write: Write, time: number): void {
    this.retention.remove(write)
    this.count(write, -write.valueBytes, 0)
    this.endValue(write)
    this.tombstones++
    this.expired++
    this.keys?.remove(write.key)
    this.retention.add(write, time)
    this.save(write.key, write)
    this.checkRoom()
    this.listener.changed('expire', write)
  }

  private remove(write: Write): void {
    this.entries.remove(write)
    this.release(write)
    if (write.hasValue) this.keys?.remove(write.key)
    this.save(write.key, undefined)
    this.checkRoom()
  }

  private replace(current: Write | undefined, write: Write, time: number): void {
    const wasListed = current?.hasValue === true
    if (current !== undefined) this.release(current)
    this.entries.add(write, current)
    write.isBlind = write.isDelete && this.isBlind(write, current)
    this.hold(write, time)
    if (wasListed && write.isTombstone) this.keys?.remove(write.key)
    if (!wasListed && write.hasValue) this.keys?.add(write.key)
    this.save(write.key, write)
    this.checkRoom()
    if (write.hasValue) this.listener.changed('put', write, !wasListed)
    else if (wasListed) this.listener.changed('delete', write)
  }

  /**
   * Whether a delete is known to have removed no value, and so counts against `BLIND_SHARE`. A
   * delete from before our start may have removed a value that we never saw. A repeated delete
   * inherits the answer from the delete that it replaces.
   */
  private isBlind(write: Write, current: Write | undefined): boolean {
    if (current?.isDelete === true) return current.isBlind
    return current?.hasValue !== true && (write.origin === this.self || write.ms >= this.startedMs)
  }

  private hold(write: Write, time: number): void {
    this.retention.add(write, time)
    this.history.hold(write.origin.id, write.number)
    write.isHeld = true
    this.count(write, cost(write), 1)
    if (write.isTombstone) this.tombstones++
    if (write.isBlind) this.blindBytes += cost(write)
  }

  private release(write: Write): void {
    this.retention.remove(write)
    this.history.release(write.origin.id, write.number)
    write.isHeld = false
    this.count(write, -cost(write), -1)
    if (write.isTombstone) this.tombstones--
    if (write.isBlind) this.blindBytes -= cost(write)
  }

  private count({ key }: Write, bytes: number, entries: number): void {
    if (this.reserveOf(key) === undefined) this.bytes += bytes
    else {
      this.reserved.bytes += bytes
      this.reserved.entries += entries
    }
  }

  private reserveOf(key: string): MemoryLimit['reserve'] {
    const { reserve } = this.memory
    return reserve !== undefined && key.startsWith(reserve.prefix) ? reserve : undefined
  }

  private save(key: string, write: Write | undefined): void {
    this.unsaved.set(key, write)
    this.listener.unsaved()
  }

  /**
   * Evicts tombstones until a write fits, and returns whether it does. A write that needs no more
   * room than the key's current entry always fits, so a full store can be emptied.
   */
  private makeRoom(key: string, bytes: number, current: Write | undefined, time: number): boolean {
    let added = bytes - (current === undefined ? 0 : cost(current))
    const reserve = this.reserveOf(key)
    while (added > 0 && added > (reserve?.room ?? this.free)) {
      if (!this.evict(time)) return this.refuse(added, reserve)
      if (current?.isHeld === false) added = bytes
    }
    return true
  }

  /** Forgets one tombstone early. Returns false if no tombstone may be evicted. */
  private evict(time: number): boolean {
    this.discardedUntil = Math.max(this.discardedUntil, time)
    const tombstone = this.retention.evictable(time)
    if (tombstone === undefined) return false
    this.expireOrForget(tombstone, time)
    const { horizon } = this.retention
    if (horizon > (this.entries.get(HORIZON_KEY)?.ms ?? 0)) {
      const stamp = { ms: horizon, counter: 0 }
      this.commit({ key: HORIZON_KEY, stamp, isDelete: true, expiresAt: 0, value: undefined }, time)
    }
    return true
  }

  private refuse(missingRoom: number, reserve: MemoryLimit['reserve']): false {
    this.missingIn = reserve
    this.missingRoom = missingRoom
    if (!this.isFull) {
      this.isFull = true
      this.listener.full(true)
    }
    return false
  }
}

/**
 * Returns the bytes that an entry counts against the size limit. The special tombstone that records
 * evictions (`HORIZON_KEY`) counts as 0, since it has to fit into a full store.
 */
function cost(write: Write): number {
  if (isHorizon(write)) return 0
  return kvLimits.entryOverheadBytes + write.keyBytes + write.valueBytes
}

function fullError(maxBytes: number): KvError {
  return new KvError(
    'ERR_KV_FULL',
    `The store is full at ${maxBytes} bytes. Delete large keys, or raise the size limit on every member (--kv-max-bytes).`,
    { maxBytes },
  )
}

/** Returns a stamp for this time, or the smallest stamp above `floor` if that is later. */
function stampAfter(floor: Stamp | undefined, time: number): Stamp {
  const ms = Math.floor(time)
  if (floor === undefined || floor.ms < ms) return { ms, counter: 0 }
  if (floor.counter < MAX_COUNTER) return { ms: floor.ms, counter: floor.counter + 1 }
  return { ms: floor.ms + 1, counter: 0 }
}

function isTooFarAhead(stamp: Stamp, time: number): boolean {
  return stamp.ms > Math.max(time, RELEASED_MS) + FURTHEST_AHEAD_MS
}
