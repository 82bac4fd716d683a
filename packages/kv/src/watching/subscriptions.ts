import type { KeptChange } from './backlogs.ts'

/** The keys that a watcher follows: one key, or all keys with a prefix. */
export type Selection = { readonly key: string } | { readonly prefix: string }

function selects(selection: Selection, key: string): boolean {
  return 'key' in selection ? key === selection.key : key.startsWith(selection.prefix)
}

export interface Subscriber {
  /** The subscriber needs the matching changes from this number on, or none if it is undefined. */
  readonly place: number | undefined
  /** Called when the log has appended a matching change. */
  wake(): void
  /** Called when a change that the subscriber needs is about to leave the log. */
  keep(leaving: KeptChange): void
}

/** The part of the change log that a subscription reads. */
interface Log {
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
  /** The subscription lists no change before this number. */
  private since: number
  /** No subscriber needs a change before this number, so dropping one visits no subscriber. */
  private neededFrom: number
  /**
   * The numbers of the matching changes, ascending. The log has dropped the changes before the
   * index `first`.
   */
  private numbers: number[] = []
  private first = 0

  constructor(log: Log) {
    this.log = log
    this.since = log.end
    this.neededFrom = log.end
  }

  /** The number of listed changes. */
  get size(): number {
    return this.numbers.length - this.first
  }

  /** Adds a subscriber. If it resumes from an earlier place, this lists the changes since then. */
  add(subscriber: Subscriber, selection: Selection): void {
    const { place = this.log.end } = subscriber
    this.subscribers.add(subscriber)
    this.neededFrom = Math.min(this.neededFrom, place)
    if (place >= this.since) return
    const earlier: number[] = []
    for (let number = place; number < this.since; number++) {
      const { key, valueBytes } = this.log.peek(number)
      if (!selects(selection, key)) continue
      earlier.push(number)
      this.valueBytes += valueBytes
    }
    // The log still has a change before `since`, so it has dropped none of `numbers`.
    this.numbers = earlier.concat(this.numbers)
    this.since = place
  }

  /** Returns the number of the first matching change at or after `place`. */
  next(place: number): number | undefined {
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
    for (const subscriber of this.subscribers) subscriber.wake()
  }

  dropping(number: number, valueBytes: number): void {
    if (number < this.since) return
    if (number >= this.neededFrom) this.offerToKeep(number)
    this.valueBytes -= valueBytes
    if (++this.first * 2 < this.numbers.length) return
    this.numbers = this.numbers.slice(this.first)
    this.first = 0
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
    const subscription = table.get(name) ?? new Subscription(this.log)
    table.set(name, subscription)
    subscription.add(subscriber, selection)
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
    const table = this.byPrefix.get(prefix.length) ?? new Map<string, Subscription>()
    this.byPrefix.set(prefix.length, table)
    return [table, prefix]
  }
}
