import { Buffer } from 'node:buffer'
import { KvError } from '../errors.ts'
import { kvLimits } from '../limits.ts'
import { type KvSettings, leastTombstoneLifeMs } from '../settings.ts'
import { HashTree } from './hash-tree.ts'
import { ReplicaHistory } from './history.ts'
import { KeyIndex } from './key-index.ts'
import { type OwnWrite, OwnWrites } from './own-writes.ts'
import { HORIZON_KEY, isHorizon, Retention } from './retention.ts'
import {
  BLIND_COUNTER,
  MAX_COUNTER,
  type Origin,
  type Stamp,
  Write,
  type WriteFields,
} from './write.ts'

/** Ten years. We refuse stamps further ahead, so that a later write can have a higher one. */
const FURTHEST_AHEAD_MS = 10 * 365 * 86_400_000

/** The part of the free room that operators and HTTP clients may fill by deleting absent keys. */
const BLIND_SHARE = 1 / 16

export type TakeOutcome =
  | 'taken'
  /** We have or had this write, or a later one of its key. */
  | 'known'
  /** It is new to us, but came without its value. */
  | 'value-missing'
  /** We once had it, and its key is gone. */
  | 'deleted'
  /** It came without its value, and loses against a write of ours that may still be undone. */
  | 'unsettled'
  /** Its stamp is more than ten years ahead. */
  | 'clock'
  | 'full'

export interface StateListener {
  changed(type: 'put' | 'delete' | 'expire', write: Write, isNewKey?: boolean): void
  unsaved(): void
  full(isFull: boolean): void
}

/** The memory that a host allows, beside `maxBytes`. */
export interface MemoryLimit {
  /** How many more bytes the entries may take now. */
  readonly room: number
  /** Beyond this many, tombstones are forgotten as early as in a full store. */
  readonly tombstones: number
  /** Keys with this prefix have room of their own, so that they and the others cannot crowd each other out. */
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

/** The entries of a replica, and how writes and time (that of `clock.ts`) change them. */
export class ReplicaState {
  readonly settings: KvSettings
  /** The latest write of each key, including deleted and expired ones. Bound: `maxBytes`. */
  readonly entries = new HashTree()
  /** The keys with a value. A store that never lists them does without. */
  keys: KeyIndex | undefined = new KeyIndex()
  readonly history = new ReplicaHistory()
  self: Origin
  number = 0
  readonly ownWrites: OwnWrites = new OwnWrites(this)
  /** The latest time for which we have let a value expire, or forgotten a key to make room. */
  discardedUntil = 0
  /** When we last had everything that a peer had. After a start, the latest stored stamp. */
  caughtUpAt = 0
  /** Without the entries of the reserve. */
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
  /** Most writes have few origins; sharing them saves memory. Bound: `limits.origins`. */
  private readonly origins = new Map<string, Origin>()
  private readonly listener: StateListener
  /** What the tombstones with `isBlind` take. */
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

  /** Includes what expired keys would give up. */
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

  /** Whether a delete of this key needs no room, or fits into the share of deletes of absent keys. */
  hasRoomToDelete(key: string): boolean {
    const current = this.entries.get(key)
    // An expired key gives its room up when a value needs it, and a tombstone does not.
    if (current !== undefined && (current.hasValue || current.isDelete)) return true
    const bytes = kvLimits.entryOverheadBytes + Buffer.byteLength(key)
    return this.blindBytes + bytes <= (this.blindBytes + this.room) * BLIND_SHARE
  }

  /**
   * A write of our own. An undefined `value` deletes the key.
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
    // No other member took what is stamped too far ahead, so it need not be outdone.
    const floor = current !== undefined && !isTooFarAhead(current, time) ? current : undefined
    const bytes = kvLimits.entryOverheadBytes + Buffer.byteLength(key) + (value?.length ?? 0)
    if (!this.makeRoom(key, bytes, current, time)) throw fullError(this.settings.maxBytes)
    const next = stampAfter(floor, stampTime > time + FURTHEST_AHEAD_MS ? time : stampTime)
    const isDelete = value === undefined
    // A repeated delete is blind only if the delete that it replaces was.
    const isBlind = isDelete && (current?.isDelete === true ? current.isBlind : !current?.hasValue)
    const stamp = isBlind ? { ms: next.ms, counter: Math.max(next.counter, BLIND_COUNTER) } : next
    return this.commit({ key, stamp, isDelete, expiresAt, value }, time)
  }

  take(write: Write, time: number): TakeOutcome {
    const current = this.entries.get(write.key)
    const isNews =
      current === undefined || isTooFarAhead(current, time) || write.isLaterThan(current)
    if (!isNews)
      return current.isProvisional ? this.ownWrites.keepRunnerUp(write, time) : this.note(write)
    if (isTooFarAhead(write, time)) return 'clock'
    const isOver = write.isOver(time)
    if (isOver) this.endValue(write)
    else if (!write.hasValue) return 'value-missing'
    // It stays out of the history, since we may yet be sent the value that it replaced.
    if (current === undefined && isOver && this.isForgotten(write, time)) return 'known'
    // An earlier tombstone changes nothing: the write came after it, and is gone too.
    const isGone = current?.hasValue !== true && this.history.has(write.origin.id, write.number)
    if (!isOver && isGone && (this.mayBeDeleted(write, time) || this.isAhead(write, time)))
      return 'deleted'
    if (!this.makeRoom(write.key, cost(write), current, time)) return 'full'
    this.own(write)
    this.replace(current?.isHeld === true ? current : undefined, write, time)
    if (current !== undefined) current.dropValue()
    return 'taken'
  }

  restore(write: Write, time: number): void {
    this.own(write)
    this.caughtUpAt = Math.max(this.caughtUpAt, write.ms)
    this.entries.add(write)
    this.hold(write, time)
    if (write.hasValue) this.keys?.add(write.key)
    // 0.6 did not record every expiry that its clock caused.
    else this.endValue(write)
  }

  /** Expires and forgets what is due, but at most so many entries. */
  endDue(time: number, most: number): void {
    for (let count = 0; count < most; count++) {
      const write = this.retention.due(time)
      if (write !== undefined) this.expireOrForget(write, time)
      else if (!this.evictSurplus(time)) return
    }
  }

  /**
   * Our clock was ahead, so some entries expired or were forgotten too early. Nobody else knows
   * about this. To repair it, we forget entries that lost their value, so that they count as
   * missing and are sent again. We also clear our history, so that a missing entry does not count
   * as deleted, not even one of our own. The history then has the entries that remain.
   */
  undoEarlyEnds(self: Origin, time: number): void {
    this.discardedUntil = 0
    this.retention.reset()
    this.self = self
    for (const write of [...this.entries.values()]) {
      if (!write.isHeld) continue
      const isVoid = isTooFarAhead(write, time)
      if (!write.hasValue && (isVoid || !write.isOver(time))) this.remove(write)
      else if (isVoid) this.write(write.key, write.value, write.expiresAt, time)
      // Our clock may still be ahead.
      if (write.isHeld && !write.hasValue) this.endValue(write)
    }
    this.history.clear()
    for (const { origin, number } of this.entries.values()) this.history.hold(origin.id, number)
  }

  /** Writes a value again with the very next stamp, so that later writes of its key still win. */
  rewrite({ key, stamp, expiresAt, value }: Write, time: number): void {
    this.commit({ key, stamp: stampAfter(stamp, 0), isDelete: false, expiresAt, value }, time)
  }

  /**
   * A member of 0.6 or earlier offers a value whose successor has expired, and was forgotten to make
   * room. It would keep the value for a day. A tombstone with the very next stamp removes it there.
   */
  expireAgain(write: Write, time: number): void {
    const { key, keyBytes, stamp } = write
    if (!this.retention.isBehindHorizon(write, time)) return
    if (!this.makeRoom(key, kvLimits.entryOverheadBytes + keyBytes, undefined, time)) return
    const fields = { key, isDelete: false, expiresAt: Math.floor(time), value: undefined }
    this.commit({ ...fields, stamp: stampAfter(stamp, 0) }, time)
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

  /** Our history has this write, so we could refuse it later. It is held even if there is no room. */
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

  /**
   * Marks changes that the storage has refused as unsaved again, and undoes all local writes that are
   * not stored. Returns those writes.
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

  /** Whether a tombstone that replaced this value could be forgotten by now. */
  isOld(write: Write, time: number): boolean {
    return this.isForgotten(write, time) || this.retention.isBehindHorizon(write, time)
  }

  /** Another member's store may be full, and then keeps a tombstone for an hour only. */
  mayBeDeleted(write: Write, time: number): boolean {
    return write.ms + leastTombstoneLifeMs(this.settings) <= time || this.isOld(write, time)
  }

  /** A value with such a stamp can have any age. What replaced it may have expired long ago. */
  isAhead(write: Write, time: number): boolean {
    return write.ms > time + leastTombstoneLifeMs(this.settings)
  }

  /** Whether we should have had this value long ago, and our history may have forgotten that we did. */
  mayBeReturning(write: Write, time: number): boolean {
    if (!this.history.isFull || write.ms > this.caughtUpAt || write.isOver(time)) return false
    return this.isOld(write, time) && this.live(write.key, time) === undefined
  }

  /** Stored entries are all loaded, even if the limit has been lowered since. */
  checkLimit(): void {
    if (this.bytes > this.settings.maxBytes && this.room === 0) this.refuse(1, undefined)
  }

  /** Room can also come from the host. */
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

  /** Copies the value, which is a view of a message, and shares the origin. */
  private own(write: Write): void {
    write.keepValue()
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

  /** The one place where our clock ends a value, so that `undoEarlyEnds` runs if the clock was wrong. */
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
    this.hold(write, time)
    if (wasListed && !write.hasValue) this.keys?.remove(write.key)
    if (!wasListed && write.hasValue) this.keys?.add(write.key)
    this.save(write.key, write)
    this.checkRoom()
    if (write.hasValue) this.listener.changed('put', write, !wasListed)
    else if (wasListed) this.listener.changed('delete', write)
  }

  private hold(write: Write, time: number): void {
    this.retention.add(write, time)
    this.history.hold(write.origin.id, write.number)
    write.isHeld = true
    this.count(write, cost(write), 1)
    if (!write.hasValue) this.tombstones++
    if (write.isBlind) this.blindBytes += cost(write)
  }

  private release(write: Write): void {
    this.retention.remove(write)
    this.history.release(write.origin.id, write.number)
    write.isHeld = false
    this.count(write, -cost(write), -1)
    if (!write.hasValue) this.tombstones--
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

  /** A write that needs no more room than before always fits, so a full store can be emptied. */
  private makeRoom(key: string, bytes: number, current: Write | undefined, time: number): boolean {
    let added = bytes - (current === undefined ? 0 : cost(current))
    const reserve = this.reserveOf(key)
    while (added > 0 && added > (reserve?.room ?? this.free)) {
      if (!this.evict(time)) return this.refuse(added, reserve)
      if (current?.isHeld === false) added = bytes
    }
    return true
  }

  /** Forgets one tombstone before its time. Returns false if none may go. */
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

/** The horizon costs nothing, since it has to fit into a full store. */
function cost(write: Write): number {
  if (isHorizon(write)) return 0
  return kvLimits.entryOverheadBytes + write.keyBytes + write.valueBytes
}

function fullError(maxBytes: number): KvError {
  return new KvError(
    'ERR_KV_FULL',
    `The store is full at ${maxBytes} bytes. Delete large keys, or give every member more (--kv-max-bytes).`,
    { maxBytes },
  )
}

/** A stamp of this time, or one just above `floor` if that is later. */
function stampAfter(floor: Stamp | undefined, time: number): Stamp {
  const ms = Math.floor(time)
  if (floor === undefined || floor.ms < ms) return { ms, counter: 0 }
  if (floor.counter < MAX_COUNTER) return { ms: floor.ms, counter: floor.counter + 1 }
  return { ms: floor.ms + 1, counter: 0 }
}

function isTooFarAhead(stamp: Stamp, time: number): boolean {
  return stamp.ms > time + FURTHEST_AHEAD_MS
}
