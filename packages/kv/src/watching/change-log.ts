import { kvLimits } from '../limits.ts'
import type { Change, Entry } from '../store.ts'
import { Subscriptions } from './subscriptions.ts'

/** A change of a key. A reset is created for each watcher that needs one. */
export type KeyChange = Exclude<Change, { readonly type: 'reset' }>

/** A change without its cursor, which the log adds. */
export type ChangeWithoutCursor = KeyChange extends infer One
  ? One extends KeyChange
    ? Omit<One, 'cursor'>
    : never
  : never

/** A put that is built only when somebody reads it. Most never are. */
export interface LazyPut {
  readonly type: 'lazy'
  readonly key: string
  readonly value: { readonly length: number }
  build(): ChangeWithoutCursor
}

/**
 * The last changes, in order, for watchers. All watchers share this log, and each reads it at its
 * own pace, so a slow one costs nothing. If a watcher is so slow that its next change was dropped,
 * it starts again with the whole state.
 *
 * Bound: `limits.changes` changes, with `limits.changeBytes` of values.
 */
export class ChangeLog {
  readonly subscriptions = new Subscriptions()
  /** Identifies this process. Cursors of other processes are not valid here. */
  private readonly instanceId: string
  /** A ring: see `slotOf`. */
  private readonly changes: (KeyChange | ChangeWithoutCursor | LazyPut | undefined)[] = []
  private first = 0
  private next = 0
  private bytes = 0

  constructor(instanceId: string) {
    this.instanceId = instanceId
  }

  /** Number of the oldest change that can still be read. */
  get begin(): number {
    return this.first
  }

  get end(): number {
    return this.next
  }

  /** The cursor for somebody who has read all changes before this number. */
  cursor(number: number): string {
    return `${this.instanceId}-${number}`
  }

  /** The number that a cursor stands for. Undefined if the watcher cannot resume there. */
  place(cursor: string): number | undefined {
    const match = /^([0-9a-f]+)-([0-9]{1,15})$/.exec(cursor)
    if (match === null || match[1] !== this.instanceId) return undefined
    const number = Number(match[2])
    return number >= this.begin && number <= this.end ? number : undefined
  }

  /** Returns the number of the change. */
  append(change: ChangeWithoutCursor | LazyPut): number {
    const number = this.next++
    this.changes[slotOf(number)] = change
    this.bytes += bytesOf(change)
    while (this.isOverfull) this.dropFirst()
    this.subscriptions.notify('appended', change.key, number)
    return number
  }

  /** All readers of a change get the same object. */
  at(number: number): KeyChange | undefined {
    if (number < this.first || number >= this.next) return undefined
    const kept = this.changes[slotOf(number)]
    if (kept === undefined || 'cursor' in kept) return kept
    const built = kept.type === 'lazy' ? kept.build() : kept
    // With a spread, Node 20 makes a new hidden class for each of these.
    const change = Object.assign({}, built, { cursor: this.cursor(number + 1) })
    this.changes[slotOf(number)] = change
    return change
  }

  private get isOverfull(): boolean {
    const count = this.next - this.first
    return count > kvLimits.changes || (count > 1 && this.bytes > kvLimits.changeBytes)
  }

  private dropFirst(): void {
    const dropped = this.changes[slotOf(this.first)]
    if (dropped !== undefined) {
      this.bytes -= bytesOf(dropped)
      this.subscriptions.notify('dropped', dropped.key, this.first)
    }
    this.changes[slotOf(this.first++)] = undefined
  }
}

/** There is one spare slot, because a change is appended before the oldest is dropped. */
function slotOf(number: number): number {
  return number % (kvLimits.changes + 1)
}

function bytesOf(change: ChangeWithoutCursor | LazyPut): number {
  return 'value' in change ? change.value.length : 0
}

export function putOf({ modifiedAt: _, ...entry }: Entry) {
  return { type: 'put' as const, ...entry }
}
