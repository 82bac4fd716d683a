import { HearsayError } from '../common/errors.ts'
import { nextTurn } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Asking } from '../node/requests/requests.ts'
import type { Clock } from '../runtime/runtime.ts'

/**
 * How many items are visited between two checks of the clock. Reading the clock costs as much as
 * visiting an item.
 */
const STEP = 16
/**
 * How many items `FirstItems` collects beyond its limit before it sorts them and drops the excess.
 * Sorting this many takes about a millisecond.
 */
const SORT_BATCH_SIZE = 1_000
const MAX_WAITING = 64

/** Visits every item in short time slices, so that the application's own work runs in between. */
export function eachInSlices<Item>(
  { slices }: Pick<ClusterNode, 'slices'>,
  items: Iterable<Item>,
  visit: (item: Item) => void,
): Promise<void> {
  const iterator = items[Symbol.iterator]()
  return new Promise((resolve, reject: (error: Error) => void) => {
    const step = (): boolean => {
      try {
        for (let count = 0; count < STEP; count++) {
          const next = iterator.next()
          if (next.done === true) {
            resolve()
            return false
          }
          visit(next.value)
        }
        return true
      } catch (error) {
        reject(error as Error)
        return false
      }
    }
    slices.schedule({ isScheduled: false, step })
  })
}

/**
 * Runs expensive requests one after the other, so that many requests delay the event loop no more
 * than a single one does.
 */
export class OneAtATime {
  private readonly clock: Clock
  private last: Promise<unknown> = Promise.resolve()
  private waiting = 0

  constructor(clock: Clock) {
    this.clock = clock
  }

  /**
   * Queues the work. It is skipped if the requester has given up before the work can start.
   * @throws HearsayError ERR_OVERLOAD
   */
  run<Result>(context: Asking, work: () => Promise<Result>): Promise<Result | undefined> {
    if (this.waiting >= MAX_WAITING) {
      throw new HearsayError(
        'ERR_OVERLOAD',
        `${MAX_WAITING} diagnostic requests are already waiting.`,
      )
    }
    this.waiting++
    const result = this.last.then(() => (context.isGone === true ? undefined : work()))
    const next = (): Promise<void> => {
      this.waiting--
      return nextTurn(this.clock)
    }
    this.last = result.then(next, next)
    return result
  }
}

/** Keeps the first `limit` items in a sort order, without holding or sorting all items at once. */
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
    if (this.kept.push(item) >= this.limit + SORT_BATCH_SIZE) this.trim()
  }

  private trim(): void {
    this.kept.sort(this.order).splice(this.limit)
  }
}

export function compareText(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0
}
