import { HearsayError } from '../common/errors.ts'
import { nextTurn } from '../common/timing.ts'
import type { Asking } from '../node/requests.ts'
import type { Clock } from '../runtime/runtime.ts'

/** So many items take a few milliseconds, even if each has to be decoded. */
const SLICE = 1_000
const MAX_WAITING = 64

/**
 * Visits every item, and lets the event loop run after each slice of them.
 * @param weight how many ordinary items one of these is worth
 */
export async function eachInSlices<Item>(
  clock: Clock,
  items: Iterable<Item>,
  visit: (item: Item) => void,
  weight = 1,
): Promise<void> {
  let count = 0
  for (const item of items) {
    visit(item)
    count += weight
    if (count < SLICE) continue
    count = 0
    await nextTurn(clock)
  }
}

/** Answers expensive requests one after the other, so that many of them stall no more than one. */
export class OneAtATime {
  private readonly clock: Clock
  private last: Promise<unknown> = Promise.resolve()
  private waiting = 0

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** Skips the work if its caller has given up by then. @throws HearsayError ERR_OVERLOAD */
  run<Result>(asking: Asking, work: () => Promise<Result>): Promise<Result | undefined> {
    if (this.waiting >= MAX_WAITING) {
      throw new HearsayError('ERR_OVERLOAD', `${MAX_WAITING} such requests wait already.`)
    }
    this.waiting++
    const result = this.last.then(() => (asking.isGone === true ? undefined : work()))
    const next = (): Promise<void> => {
      this.waiting--
      return nextTurn(this.clock)
    }
    this.last = result.then(next, next)
    return result
  }
}

/** Keeps the first `limit` items of an order, without holding or sorting all at once. */
export class FirstItems<Item> {
  private readonly kept: Item[] = []
  private readonly limit: number
  private readonly order: (one: Item, other: Item) => number
  private seen = 0

  constructor(limit: number, order: (one: Item, other: Item) => number) {
    this.limit = limit
    this.order = order
  }

  get items(): Item[] {
    this.trim()
    return this.kept
  }

  get isTruncated(): boolean {
    return this.seen > this.limit
  }

  add(item: Item): void {
    this.seen++
    if (this.kept.push(item) >= this.limit + SLICE) this.trim()
  }

  private trim(): void {
    this.kept.sort(this.order).splice(this.limit)
  }
}

export function compareText(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0
}
