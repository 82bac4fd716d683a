const INITIAL = 1_024
/** The number of 1 ms ticks in the timing wheel. Most timers are due within that range. */
const WHEEL = 4_096
const NONE = -1

/**
 * A priority queue of events, ordered by time and then by insertion. Time is divided into ticks of
 * 1 ms. An event is in one of three places:
 *
 *   near    a heap with four children per node, for events due by the end of the current tick
 *   wheel   a ring of unordered lists, one per coming tick. A list moves to the heap at its tick.
 *   far     a list of all later events. It is searched when the wheel wraps around or is empty.
 *
 * Most events are timers that are due in about a second. In a single heap, they would be reordered
 * again and again. Here only a few are sorted at a time, just before they are due.
 *
 * An event's fields are stored in parallel arrays, and its index there is called its row. The heap
 * and the lists store rows, since the garbage collector would have to track every moved reference.
 *
 * The queue stays small: it holds mainly the packets in flight, and a few timers for each member.
 */
export class EventQueue<Item> {
  private times = new Float64Array(INITIAL)
  private orders = new Float64Array(INITIAL)
  /** For each event's row, the next row in the same linked list. */
  private nexts = new Int32Array(INITIAL)
  private readonly items: (Item | undefined)[] = []
  private rows = 0
  private free = NONE
  private near = new Int32Array(INITIAL)
  private nearLength = 0
  private readonly wheel = new Int32Array(WHEEL).fill(NONE)
  private wheelLength = 0
  private far = NONE
  /** The current tick. All events up to the end of this tick are in the heap. */
  private tick = 0
  private used = 0
  private nextOrder = 0

  get length(): number {
    return this.used
  }

  /** When the next event is due, or Infinity if the queue is empty. */
  get nextAt(): number {
    if (this.nearLength === 0 && !this.advance()) return Number.POSITIVE_INFINITY
    return this.times[this.near[0]]
  }

  add(at: number, item: Item): void {
    const row = this.newRow()
    this.times[row] = at
    this.orders[row] = this.nextOrder++
    this.items[row] = item
    if (this.used++ === 0) this.tick = Math.floor(at)
    this.enter(row)
  }

  /** Removes and returns the next event. There must be one. */
  take(): Item {
    if (this.nearLength === 0) this.advance()
    const row = this.near[0]
    const item = this.items[row]
    if (this.used === 0 || item === undefined) throw new Error('the queue of events is empty')
    const last = this.near[--this.nearLength]
    if (this.nearLength > 0) this.sink(last)
    this.drop(row)
    return item
  }

  /** Removes all events for which `holds` returns true, and returns them in order. */
  takeWhere(holds: (item: Item) => boolean): Item[] {
    const taken: { row: number; item: Item }[] = []
    this.nearLength = 0
    this.wheelLength = 0
    this.wheel.fill(NONE)
    this.far = NONE
    for (let row = 0; row < this.rows; row++) {
      const item = this.items[row]
      if (item === undefined) continue
      if (holds(item)) taken.push({ row, item })
      else this.enter(row)
    }
    taken.sort((one, other) => (this.isBefore(one.row, other.row) ? -1 : 1))
    for (const { row } of taken) this.drop(row)
    return taken.map(({ item }) => item)
  }

  private isBefore(row: number, other: number): boolean {
    const at = this.times[row]
    const otherAt = this.times[other]
    return at < otherAt || (at === otherAt && this.orders[row] < this.orders[other])
  }

  // The following methods allocate and free rows.

  private newRow(): number {
    const row = this.free
    if (row !== NONE) {
      this.free = this.nexts[row]
      return row
    }
    if (this.rows === this.times.length) this.grow()
    return this.rows++
  }

  private drop(row: number): void {
    this.items[row] = undefined
    this.nexts[row] = this.free
    this.free = row
    this.used--
  }

  private grow(): void {
    const size = this.times.length * 2
    this.times = grown(this.times, new Float64Array(size))
    this.orders = grown(this.orders, new Float64Array(size))
    this.nexts = grown(this.nexts, new Int32Array(size))
    this.near = grown(this.near, new Int32Array(size))
  }

  // The following methods move events between the heap, the wheel and the far list.

  private enter(row: number): void {
    const ticks = Math.floor(this.times[row]) - this.tick
    if (ticks >= WHEEL) {
      this.nexts[row] = this.far
      this.far = row
    } else if (ticks > 0) {
      const place = (this.tick + ticks) & (WHEEL - 1)
      this.nexts[row] = this.wheel[place]
      this.wheel[place] = row
      this.wheelLength++
    } else this.rise(row)
  }

  /** Advances to the next tick that has an event. Returns false if the queue is empty. */
  private advance(): boolean {
    if (this.used === 0) return false
    while (this.nearLength === 0) {
      const isWheelEmpty = this.wheelLength === 0
      if (isWheelEmpty) this.tick = this.firstFarTick()
      else this.tick++
      const place = this.tick & (WHEEL - 1)
      if (isWheelEmpty || place === 0) this.bringFarNearer()
      for (let row = this.wheel[place]; row !== NONE; row = this.nexts[row]) {
        this.wheelLength--
        this.rise(row)
      }
      this.wheel[place] = NONE
    }
    return true
  }

  private firstFarTick(): number {
    let first = Number.POSITIVE_INFINITY
    for (let row = this.far; row !== NONE; row = this.nexts[row]) {
      first = Math.min(first, Math.floor(this.times[row]))
    }
    return first
  }

  private bringFarNearer(): void {
    let row = this.far
    this.far = NONE
    while (row !== NONE) {
      const next = this.nexts[row]
      this.enter(row)
      row = next
    }
  }

  /** Adds a row at the end of the heap, and sifts it up. */
  private rise(row: number): void {
    const { near } = this
    let place = this.nearLength++
    while (place > 0) {
      const parent = (place - 1) >>> 2
      if (this.isBefore(near[parent], row)) break
      near[place] = near[parent]
      place = parent
    }
    near[place] = row
  }

  /** Puts a row at the top of the heap, and sifts it down. */
  private sink(row: number): void {
    const { near, nearLength } = this
    let place = 0
    for (;;) {
      const child = 4 * place + 1
      if (child >= nearLength) break
      let min = child
      const end = Math.min(child + 4, nearLength)
      for (let other = child + 1; other < end; other++) {
        if (this.isBefore(near[other], near[min])) min = other
      }
      if (this.isBefore(row, near[min])) break
      near[place] = near[min]
      place = min
    }
    near[place] = row
  }
}

function grown<Column extends { set(from: Column): void }>(from: Column, to: Column): Column {
  to.set(from)
  return to
}
