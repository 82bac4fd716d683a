/** How many items are handled before the event loop gets a turn. */
const SLICE = 2_000

/**
 * Spreads long loops, such as over all topics of a peer, across several turns of the event loop.
 */
export class SlicedLoops {
  /**
   * The unfinished loops. Each function handles one slice, and returns whether its loop is done.
   */
  private readonly waiting: (() => boolean)[] = []
  private readonly wake: (now: number) => void

  /** @param wake requests a call of `resume` in a later turn */
  constructor(wake: (now: number) => void) {
    this.wake = wake
  }

  /** Calls `handle` for each item. The first slice of items is handled synchronously. */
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
