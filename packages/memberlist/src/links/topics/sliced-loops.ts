/** How many items are handled before the event loop gets a turn. */
const SLICE = 2_000

/** Loops over all topics of a peer, which may be too many for one turn of the event loop. */
export class SlicedLoops {
  /** Each one handles a slice, and says whether it has finished. */
  private readonly waiting: (() => boolean)[] = []
  private readonly wake: (now: number) => void

  /** @param wake asks for a call of `resume` in a later turn */
  constructor(wake: (now: number) => void) {
    this.wake = wake
  }

  /** The first slice is handled within the call. */
  each<Item>(now: number, items: Iterator<Item>, handle: (item: Item) => void): void {
    this.run(now, () => {
      for (let left = SLICE; left > 0; left--) {
        const next = items.next()
        if (next.done === true) return true
        handle(next.value)
      }
      return false
    })
  }

  resume(now: number): void {
    const slice = this.waiting.shift()
    if (slice !== undefined) this.run(now, slice)
  }

  private run(now: number, slice: () => boolean): void {
    if (!slice()) this.waiting.push(slice)
    if (this.waiting.length > 0) this.wake(now)
  }
}
