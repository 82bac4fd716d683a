import { kvLimits } from '../limits.ts'
import type { Change, Entry } from '../store.ts'
import { Subscriptions } from './subscriptions.ts'

/** A change of one key. Resets are not in the log: each watcher creates its own. */
export type KeyChange = Exclude<Change, { readonly type: 'reset' }>

/** A change without its cursor, which the log adds. */
export type ChangeWithoutCursor = KeyChange extends infer One
  ? One extends KeyChange
    ? Omit<One, 'cursor'>
    : never
  : never

/** A put whose change object is built only when it is read. Most puts are never read. */
export interface LazyPut {
  readonly type: 'lazy'
  readonly key: string
  readonly value: { readonly length: number }
  build(): ChangeWithoutCursor
}

/**
 * The most recent changes, in order, for watchers. All watchers share this log and read it at their
 * own pace, so a slow watcher costs nothing. If a watcher is so slow that its next change has been
 * dropped, it starts again with the whole state.
 *
 * The log keeps at most `kvLimits.changes` changes, with at most `kvLimits.changeBytes` of values.
 */
export class ChangeLog {
  readonly subscriptions = new Subscriptions()
  /**
   * The id of this store instance, which is part of each cursor. A cursor from another store, or
   * from before a restart, is not valid here.
   */
  private readonly instanceId: string
  /** The changes, in a ring buffer that is indexed by `slotOf`. */
  private readonly changes: (KeyChange | ChangeWithoutCursor | LazyPut | undefined)[] = []
  private first = 0
  private next = 0
  private bytes = 0

  constructor(instanceId: string) {
    this.instanceId = instanceId
  }

  /** The number of the oldest change that can still be read. */
  get begin(): number {
    return this.first
  }

  get end(): number {
    return this.next
  }

  /** Returns the cursor for a watcher that has read all changes before this number. */
  cursor(number: number): string {
    return `${this.instanceId}-${number}`
  }

  /**
   * Returns the change number that a cursor stands for, or undefined if a watcher cannot resume
   * there.
   */
  place(cursor: string): number | undefined {
    const match = /^([0-9a-f]+)-([0-9]{1,15})$/.exec(cursor)
    if (match === null || match[1] !== this.instanceId) return undefined
    const number = Number(match[2])
    return number >= this.begin && number <= this.end ? number : undefined
  }

  /** Appends a change and returns its number. */
  append(change: ChangeWithoutCursor | LazyPut): number {
    const number = this.next++
    this.changes[slotOf(number)] = change
    this.bytes += bytesOf(change)
    while (this.isOverfull) this.dropFirst()
    this.subscriptions.notify('appended', change.key, number)
    return number
  }

  /**
   * Returns the change with this number, if the log still has it. All readers get the same object.
   */
  at(number: number): KeyChange | undefined {
    if (number < this.first || number >= this.next) return undefined
    const kept = this.changes[slotOf(number)]
    if (kept === undefined || 'cursor' in kept) return kept
    const built = kept.type === 'lazy' ? kept.build() : kept
    // `Object.assign` is used because with a spread, Node 20 creates a new hidden class for each
    // change.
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

/**
 * Returns a change's index in the ring buffer. The ring has one spare slot, because a change is
 * appended before the oldest is dropped.
 */
function slotOf(number: number): number {
  return number % (kvLimits.changes + 1)
}

function bytesOf(change: ChangeWithoutCursor | LazyPut): number {
  return 'value' in change ? change.value.length : 0
}

export function putOf({ modifiedAt: _, ...entry }: Entry) {
  return { type: 'put' as const, ...entry }
}
