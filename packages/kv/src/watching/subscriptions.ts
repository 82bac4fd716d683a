// A subscription lists the numbers of the changes that match one key or prefix. It has three cursors:
//
// - `since` is the change number from which the list is complete. It begins at the end of the log,
//   and moves back only when a watcher has resumed from an earlier change.
// - `neededFrom` is a change number at or before the place of the slowest subscriber. It lies before
//   `since` if that subscriber has resumed. Before the log drops a matching change from `neededFrom`
//   on, the list is extended back to that change, and subscribers may keep the change.
// - `first` is an index into the list, not a change number. It passes over the listed changes that
//   the log has dropped.
import type { KeptChange } from './backlogs.ts'

/** The keys that a watcher follows: one key, or all keys with a prefix. */
export type Selection = { readonly key: string } | { readonly prefix: string }

function selects(selection: Selection, key: string): boolean {
  return 'key' in selection ? key === selection.key : key.startsWith(selection.prefix)
}

export interface Subscriber {
  /** The subscriber needs the matching changes from this number on, or none if it is undefined. */
  readonly place: number | undefined
  /** False while the subscriber handles a change. It reads again by itself, so it needs no `wake`. */
  readonly isWaiting: boolean
  /** Called when the log has appended a matching change, if the subscriber is waiting. */
  wake(): void
  /** Called when a change that the subscriber needs is about to leave the log. */
  keep(leaving: KeptChange): void
}

/** The part of the change log that a subscription reads. */
interface Log {
  readonly begin: number
  readonly end: number
  /** Returns a change that is in the log, without building it. */
  peek(number: number): { readonly key: string; readonly valueBytes: number }
  toKeep(number: number): KeptChange
}

/**
 * Lists the changes in the log that concern one key or prefix. All watchers of that key or prefix
 * share the subscription.
 */
export class Subscription {
  readonly subscribers = new Set<Subscriber>()
  /** The size of the values in the listed changes. */
  valueBytes = 0
  private readonly log: Log
  private readonly selection: Selection
  /**
   * All matching changes from this number on are listed. For earlier changes, `next` searches the
   * log. Listing them in advance would be wasted on a watcher that resumes to read only one change.
   */
  private since: number
  /** No subscriber needs a change before this number, so dropping one visits no subscriber. */
  private neededFrom: number
  /**
   * The numbers of the matching changes, ascending. The log has dropped the changes before the
   * index `first`.
   */
  private numbers: number[] = []
  private first = 0

  constructor(log: Log, selection: Selection) {
    this.log = log
    this.selection = selection
    this.since = log.end
    this.neededFrom = log.end
  }

  /** The number of listed changes. */
  get size(): number {
    return this.numbers.length - this.first
  }

  add(subscriber: Subscriber): void {
    this.subscribers.add(subscriber)
    this.neededFrom = Math.min(this.neededFrom, subscriber.place ?? this.log.end)
  }

  /** Returns the number of the first matching change in the log at or after `place`. */
  next(place: number): number | undefined {
    const start = Math.max(place, this.log.begin)
    for (let number = start; number < this.since; number++) {
      if (selects(this.selection, this.log.peek(number).key)) return number
    }
    // The search has found nothing to list, so it need not be repeated.
    this.since = Math.min(this.since, start)
    const { numbers } = this
    let low = this.first
    let high = numbers.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (numbers[middle] >= place) high = middle
      else low = middle + 1
    }
    return numbers.at(low)
  }

  appended(number: number, valueBytes: number): void {
    this.numbers.push(number)
    this.valueBytes += valueBytes
    for (const subscriber of this.subscribers) if (subscriber.isWaiting) subscriber.wake()
  }

  dropping(number: number, valueBytes: number): void {
    if (number >= this.neededFrom) {
      this.listFrom(number)
      this.offerToKeep(number)
    }
    if (number < this.since) return
    this.valueBytes -= valueBytes
    if (++this.first * 2 < this.numbers.length) return
    this.numbers = this.numbers.slice(this.first)
    this.first = 0
  }

  /** Extends the list back to this number, so that it shows how far behind a subscriber is. */
  private listFrom(start: number): void {
    if (start >= this.since) return
    const earlier: number[] = []
    for (let number = start; number < this.since; number++) {
      const { key, valueBytes } = this.log.peek(number)
      if (!selects(this.selection, key)) continue
      earlier.push(number)
      this.valueBytes += valueBytes
    }
    // The log still has a change before `since`, so it has dropped none of `numbers`.
    this.numbers = earlier.concat(this.numbers)
    this.since = start
  }

  private offerToKeep(number: number): void {
    this.neededFrom = this.log.end
    for (const subscriber of this.subscribers) {
      const { place } = subscriber
      if (place === undefined) continue
      this.neededFrom = Math.min(this.neededFrom, place)
      if (place <= number) subscriber.keep(this.log.toKeep(number))
    }
  }
}

/**
 * Finds the watchers of a changed key without visiting any other watcher. That takes one lookup for
 * the key, and one for each distinct length of the watched prefixes.
 */
export class Subscriptions {
  private readonly byKey = new Map<string, Subscription>()
  /** The subscriptions to prefixes, by the length of the prefix and then by the prefix. */
  private readonly byPrefix = new Map<number, Map<string, Subscription>>()
  private readonly log: Log

  constructor(log: Log) {
    this.log = log
  }

  add(selection: Selection, subscriber: Subscriber): Subscription {
    const [table, name] = this.tableOf(selection)
    const subscription = table.getOrInsertComputed(
      name,
      () => new Subscription(this.log, selection),
    )
    subscription.add(subscriber)
    return subscription
  }

  remove(selection: Selection, subscriber: Subscriber): void {
    const [table, name] = this.tableOf(selection)
    const subscribers = table.get(name)?.subscribers
    subscribers?.delete(subscriber)
    if (subscribers?.size === 0) table.delete(name)
    if ('prefix' in selection && table.size === 0) this.byPrefix.delete(name.length)
  }

  /**
   * Notifies the key's subscriptions that the log has appended, or is about to drop, the change with
   * this number.
   */
  notify(action: 'appended' | 'dropping', key: string, number: number, valueBytes: number): void {
    if (this.byKey.size > 0) this.byKey.get(key)?.[action](number, valueBytes)
    if (this.byPrefix.size === 0) return
    for (const [length, table] of this.byPrefix) {
      if (length <= key.length) table.get(key.slice(0, length))?.[action](number, valueBytes)
    }
  }

  private tableOf(selection: Selection): [Map<string, Subscription>, string] {
    if ('key' in selection) return [this.byKey, selection.key]
    const { prefix } = selection
    return [this.byPrefix.getOrInsertComputed(prefix.length, () => new Map()), prefix]
  }
}
