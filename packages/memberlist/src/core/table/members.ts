import type { Draw, Random } from '../random.ts'
import type { Name, NodeRecord, Registry } from './registry.ts'
import { DEAD, isGone, LEFT, type State } from './state.ts'

/**
 * The member table. Each member has a slot, which is its index into several arrays (the columns),
 * about 40 bytes per member in all. Tables that use the same `Registry` share their records.
 *
 *   slot          0        1        2        …
 *   records       web-1    db-3     (free)        shared, immutable
 *   incarnations  7        219…     0             likewise: states, changedAt, roundTrips
 *   order         [1, 0]                          the probe list: each used slot once
 *
 * A slot is reused after its member is forgotten, so code that keeps a slot between calls must
 * check it with `holds`. A suspicion's slot is safe, because a suspicion always ends before its
 * member is forgotten.
 */
export class Members {
  private readonly registry: Registry
  private readonly random: Random
  private records: (NodeRecord | undefined)[] = []
  /**
   * Whether other tables share `records` and `slotByName`, which must then be copied before a
   * write.
   */
  private isShared = false
  private states = new Uint8Array(INITIAL)
  private incarnations = new Uint32Array(INITIAL)
  private changedAt = new Float64Array(INITIAL)
  private roundTrips = new Float32Array(INITIAL)
  private order = new Uint32Array(INITIAL)
  /** A second list of the used slots, in any order, from which `pick` draws random members. */
  private urn = new Uint32Array(INITIAL)
  private used = 0
  /** Maps the id of a name to the member's slot + 1, or to 0 if the member is not in this table. */
  private slotByName = new Uint32Array(INITIAL)
  private readonly freeSlots: number[] = []
  private nextSlot = 0
  private readonly countByState = [0, 0, 0, 0]
  private cursor = 0
  /**
   * Increases with every change to the table except a new round-trip time, so that a cached result
   * can be checked for staleness.
   */
  version = 0
  private roundTripUpdates = 0
  /**
   * The members whose entries have changed since the last `takeChanged`. If this is undefined, any
   * entry may have changed.
   */
  private changed: Set<Name> | undefined

  constructor(registry: Registry, random: Random) {
    this.registry = registry
    this.random = random
  }

  /** The number of members, including dead and departed members that are not forgotten yet. */
  get size(): number {
    return this.used
  }

  get present(): number {
    return this.used - this.countByState[DEAD] - this.countByState[LEFT]
  }

  /** Like `version`, but a new round-trip time increases it too. */
  get revision(): number {
    return this.version + this.roundTripUpdates
  }

  count(state: State): number {
    return this.countByState[state]
  }

  find(bytes: Uint8Array, start: number, end: number): number {
    const name = this.registry.find(bytes, start, end)
    return name === undefined ? -1 : this.slotOf(name)
  }

  slotOf(name: Name): number {
    const { id } = name
    return id >= 0 && id < this.slotByName.length ? this.slotByName[id] - 1 : -1
  }

  /** Like `slotOf`, but also finds a member that has returned after the table had forgotten it. */
  slotOfNamesake(name: Name): number {
    const slot = this.slotOf(name)
    return slot >= 0 ? slot : this.find(name.bytes, 0, name.bytes.length)
  }

  record(slot: number): NodeRecord {
    const record = this.records[slot]
    if (record === undefined) throw new Error(`slot ${slot} is free`)
    return record
  }

  holds(slot: number, name: Name): boolean {
    return this.records[slot]?.name === name
  }

  state(slot: number): State {
    return this.states[slot] as State
  }

  isGone(slot: number): boolean {
    return isGone(this.state(slot))
  }

  incarnation(slot: number): number {
    return this.incarnations[slot]
  }

  /** When the member's state last changed, in monotonic ms. */
  since(slot: number): number {
    return this.changedAt[slot]
  }

  /** The round-trip time in ms of the last probe that got a direct ack, or 0 if there was none. */
  roundTripMs(slot: number): number {
    return this.roundTrips[slot]
  }

  setRoundTrip(slot: number, roundTripMs: number): void {
    this.roundTrips[slot] = roundTripMs
    this.roundTripUpdates++
    this.noteChanged(slot)
  }

  /**
   * Marks the member as changed when data outside this table has changed, such as its suspicion.
   */
  touch(slot: number): void {
    this.version++
    this.noteChanged(slot)
  }

  /**
   * Returns the names of the members that have changed since the last call, so that the caller can
   * update its copy of the table. Only one caller may use this method. Undefined means that the
   * caller must read the whole table.
   */
  takeChanged(): ReadonlySet<Name> | undefined {
    const { changed } = this
    this.changed = new Set()
    return changed
  }

  /**
   * Visits every member in slot order, which roughly follows memory and so is several times faster
   * than probe order.
   */
  forEach(visit: (slot: number, record: NodeRecord) => void): void {
    for (let slot = 0; slot < this.nextSlot; slot++) {
      const record = this.records[slot]
      if (record !== undefined) visit(slot, record)
    }
  }

  expect(size: number): void {
    if (size > this.states.length) this.resize(size)
    if (size > this.slotByName.length) {
      this.slotByName = grow(this.slotByName, new Uint32Array(size))
    }
  }

  /**
   * Replaces this table with a copy of another one, and shuffles the probe order. The simulator
   * uses this to set up large clusters cheaply.
   *
   * With 4,000 members, copying cuts the memory from 740 MB to 510 MB, and the startup from 8 s of
   * processor time to 5 s. To measure it, run `node bench/support/simulate.mjs
   * '{"scenario":"steady","nodes":4000,"seed":1,"forMs":1000}'`.
   */
  copyFrom(other: Members, now: number): void {
    this.clear()
    this.records = other.records
    this.states = other.states.slice()
    this.incarnations = other.incarnations.slice()
    this.changedAt = new Float64Array(other.states.length).fill(now)
    this.roundTrips = new Float32Array(other.states.length)
    this.order = other.order.slice()
    this.urn = other.urn.slice()
    this.slotByName = other.slotByName
    this.isShared = true
    other.isShared = true
    this.freeSlots.length = 0
    this.freeSlots.push(...other.freeSlots)
    this.nextSlot = other.nextSlot
    this.used = other.used
    for (let state = 0; state < 4; state++) this.countByState[state] = other.countByState[state]
    for (const record of this.records) if (record !== undefined) this.registry.retain(record.name)
    this.shuffle()
    this.changed = undefined
    this.version++
  }

  /**
   * Adds a member at a random place in the probe list, and returns its slot. The entry starts as
   * dead with incarnation 0, until the caller sets the real state and incarnation.
   */
  add(record: NodeRecord, now: number): number {
    const slot = this.freeSlots.pop() ?? this.nextSlot++
    this.own()
    this.reserve(slot, record.name.id)
    this.registry.retain(record.name)
    this.records[slot] = record
    this.states[slot] = DEAD
    this.countByState[DEAD]++
    this.incarnations[slot] = 0
    this.changedAt[slot] = now
    this.roundTrips[slot] = 0
    this.slotByName[record.name.id] = slot + 1
    const place = this.random('insert-position', this.used + 1)
    this.order[this.used] = this.order[place]
    this.order[place] = slot
    this.urn[this.used] = slot
    this.used++
    this.touch(slot)
    return slot
  }

  setState(slot: number, state: State, now: number): void {
    this.countByState[this.states[slot]]--
    this.countByState[state]++
    this.states[slot] = state
    this.changedAt[slot] = now
    this.touch(slot)
  }

  setIncarnation(slot: number, incarnation: number): void {
    this.incarnations[slot] = incarnation
    this.touch(slot)
  }

  setRecord(slot: number, record: NodeRecord): void {
    this.own()
    this.records[slot] = record
    this.touch(slot)
  }

  /**
   * Returns the slot of the next member to probe, round robin (SWIM, section 4.3), or -1 if there
   * is none. Skips `self` and members that are dead or have left. At the end of the list it calls
   * `wrapped`, which may remove members, then shuffles the list and starts again.
   */
  nextToProbe(self: number, wrapped: () => void): number {
    for (let looked = 0; looked <= this.used; looked++) {
      if (this.cursor >= this.used) {
        this.cursor = 0
        wrapped()
        this.shuffle()
        if (this.used === 0) return -1
      }
      const slot = this.order[this.cursor++]
      if (slot !== self && !this.isGone(slot)) return slot
    }
    return -1
  }

  /**
   * Picks up to `count` distinct random members that pass `fits`, and writes their slots to `into`.
   * This is a partial Fisher-Yates shuffle of `urn`.
   */
  pick(draw: Draw, count: number, into: number[], fits: (slot: number) => boolean): void {
    into.length = 0
    for (let index = 0; index < this.used && into.length < count; index++) {
      const other = index + this.random(draw, this.used - index)
      const slot = this.urn[other]
      this.urn[other] = this.urn[index]
      this.urn[index] = slot
      if (fits(slot)) into.push(slot)
    }
  }

  /** Removes the members that `expired` selects, and calls `forgotten` just before each removal. */
  forget(expired: (slot: number) => boolean, forgotten: (slot: number) => void): void {
    let kept = 0
    for (let place = 0; place < this.used; place++) {
      const slot = this.order[place]
      if (!expired(slot)) {
        this.order[kept++] = slot
        continue
      }
      forgotten(slot)
      this.drop(slot)
    }
    if (kept === this.used) return
    this.used = kept
    this.urn.set(this.order.subarray(0, kept))
    this.version++
  }

  /** Removes all members, which releases their names in the shared registry. */
  clear(): void {
    this.forget(
      () => true,
      () => undefined,
    )
  }

  private noteChanged(slot: number): void {
    const size = this.changed?.add(this.record(slot).name).size ?? 0
    if (size > MAX_CHANGED) this.changed = undefined
  }

  private drop(slot: number): void {
    const name = this.record(slot).name
    this.noteChanged(slot)
    this.own()
    this.countByState[this.states[slot]]--
    this.slotByName[name.id] = 0
    this.records[slot] = undefined
    this.registry.release(name)
    this.freeSlots.push(slot)
  }

  /**
   * Makes private copies of the arrays that are shared with other tables, before they are changed.
   */
  private own(): void {
    if (!this.isShared) return
    this.records = this.records.slice()
    this.slotByName = this.slotByName.slice()
    this.isShared = false
  }

  private shuffle(): void {
    for (let place = this.used - 1; place > 0; place--) {
      const other = this.random('probe-order', place + 1)
      const slot = this.order[place]
      this.order[place] = this.order[other]
      this.order[other] = slot
    }
  }

  private reserve(slot: number, nameId: number): void {
    if (nameId >= this.slotByName.length) {
      this.slotByName = grow(this.slotByName, new Uint32Array(capacityAbove(nameId)))
    }
    if (slot >= this.states.length) this.resize(capacityAbove(slot))
  }

  private resize(capacity: number): void {
    this.states = grow(this.states, new Uint8Array(capacity))
    this.incarnations = grow(this.incarnations, new Uint32Array(capacity))
    this.changedAt = grow(this.changedAt, new Float64Array(capacity))
    this.roundTrips = grow(this.roundTrips, new Float32Array(capacity))
    this.order = grow(this.order, new Uint32Array(capacity))
    this.urn = grow(this.urn, new Uint32Array(capacity))
  }
}

const INITIAL = 16
/**
 * The maximum number of changed members that we track. If more change, the next `takeChanged` tells
 * its caller to read the whole table.
 */
const MAX_CHANGED = 1_024

/**
 * Returns a new capacity for the table's arrays, about a quarter above `index`. A join allocates
 * the arrays for exactly the cluster's size, so doubling them for one more member would leave half
 * of each unused.
 */
function capacityAbove(index: number): number {
  return index + (index >> 2) + INITIAL
}

function grow<Column extends { set(from: Column): void }>(from: Column, to: Column): Column {
  to.set(from)
  return to
}
