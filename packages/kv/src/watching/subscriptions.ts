/** The keys that a watcher follows: one key, or all keys with a prefix. */
export type Selection = { readonly key: string } | { readonly prefix: string }

export function selects(selection: Selection, key: string): boolean {
  return 'key' in selection ? key === selection.key : key.startsWith(selection.prefix)
}

/**
 * Lists the changes in the log that concern one key or prefix. All watchers of that key or prefix
 * share the subscription.
 */
export class Subscription {
  /** The number of the first change that was made after the subscription was created. */
  readonly since: number
  /** The number of the latest matching change that the log has dropped. */
  lastDropped = -1
  readonly watchers = new Set<() => void>()
  /**
   * The numbers of the matching changes, ascending. The log has dropped the changes before the
   * index `first`.
   */
  private numbers: number[] = []
  private first = 0

  constructor(since: number) {
    this.since = since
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

  appended(number: number): void {
    this.numbers.push(number)
    for (const wake of this.watchers) wake()
  }

  dropped(number: number): void {
    if (number < this.since) return
    this.lastDropped = number
    if (++this.first * 2 < this.numbers.length) return
    this.numbers = this.numbers.slice(this.first)
    this.first = 0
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

  /** @param end the number that the next change will have */
  add(selection: Selection, wake: () => void, end: number): Subscription {
    const [table, name] = this.tableOf(selection)
    const subscription = table.get(name) ?? new Subscription(end)
    table.set(name, subscription)
    subscription.watchers.add(wake)
    return subscription
  }

  remove(selection: Selection, wake: () => void): void {
    const [table, name] = this.tableOf(selection)
    const watchers = table.get(name)?.watchers
    watchers?.delete(wake)
    if (watchers?.size === 0) table.delete(name)
    if ('prefix' in selection && table.size === 0) this.byPrefix.delete(name.length)
  }

  /**
   * Notifies the key's subscriptions that the log has appended or dropped the change with this
   * number.
   */
  notify(action: 'appended' | 'dropped', key: string, number: number): void {
    if (this.byKey.size > 0) this.byKey.get(key)?.[action](number)
    if (this.byPrefix.size === 0) return
    for (const [length, table] of this.byPrefix) {
      if (length <= key.length) table.get(key.slice(0, length))?.[action](number)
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
