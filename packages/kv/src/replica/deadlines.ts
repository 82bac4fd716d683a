import type { Write } from './write.ts'

/**
 * A binary heap of writes, ordered by deadline. A write is in at most one heap and stores its own
 * index there, so removing it needs no search.
 */
export class Deadlines {
  private times: number[] = []
  private writes: Write[] = []

  get size(): number {
    return this.writes.length
  }

  get next(): number {
    return this.size === 0 ? Number.POSITIVE_INFINITY : this.times[0]
  }

  get first(): Write | undefined {
    return this.writes[0]
  }

  add(at: number, write: Write): void {
    this.put(this.size, at, write)
    this.settle(this.size - 1, at, write)
  }

  /** Does nothing if the write is not in this heap. */
  remove(write: Write): void {
    const place = write.deadlinePlace
    if (this.writes[place] !== write) return
    const at = this.times.pop() ?? 0
    const last = this.writes.pop() ?? write
    if (last !== write) this.settle(place, at, last)
    if (this.size > 0) return
    // Replace the empty arrays, because an array keeps the memory that it once needed.
    this.times = []
    this.writes = []
  }

  /** Fills the vacant slot at index `free` with the write, and sifts it up or down the heap. */
  private settle(free: number, at: number, write: Write): void {
    const { times, writes } = this
    let place = free
    while (place > 0) {
      const parent = (place - 1) >>> 1
      if (times[parent] <= at) break
      this.put(place, times[parent], writes[parent])
      place = parent
    }
    for (let child = 2 * place + 1; child < times.length; child = 2 * place + 1) {
      if (child + 1 < times.length && times[child + 1] < times[child]) child++
      if (times[child] >= at) break
      this.put(place, times[child], writes[child])
      place = child
    }
    this.put(place, at, write)
  }

  private put(place: number, at: number, write: Write): void {
    this.times[place] = at
    this.writes[place] = write
    write.deadlinePlace = place
  }
}
