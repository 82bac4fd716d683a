import type { Change, Entry } from '../store.ts'
import { type ChangeLog, putOf } from './change-log.ts'
import { type Selection, type Subscription, selects } from './subscriptions.ts'

interface WatcherSource {
  readonly log: ChangeLog
  readonly selection: Selection
  page(after: string | undefined, max: number): { entries: Entry[]; next: string | undefined }
  reset(): void
  closed(watcher: Watcher): void
}

/**
 * The number of entries in one page of a snapshot. It is small, because thousands of watchers may
 * each hold a page.
 */
const SNAPSHOT_PAGE = 32

type Result = IteratorResult<Change, undefined>

/**
 * Iterates over the changes of some keys, reading the shared change log at its own pace. If the
 * watcher cannot resume where it stopped, it first reads a snapshot of the whole state, and then
 * the log from the moment when the snapshot began.
 *
 * A watcher holds at most one page of the snapshot. As with other iterators, `next` may be called
 * again before the previous call has resolved, and the calls resolve in order.
 */
export class Watcher implements AsyncIterableIterator<Change, undefined> {
  private readonly source: WatcherSource
  private readonly signal: AbortSignal | undefined
  private readonly subscription: Subscription
  private place: number
  private isReset: boolean
  private page: Entry[] = []
  private nextPage: string | undefined
  private closed = false
  private readonly pendingReads: ((result: Result) => void)[] = []

  /**
   * @param since the number of the first change to read, or undefined to start with the whole state
   */
  constructor(source: WatcherSource, since: number | undefined, signal: AbortSignal | undefined) {
    this.source = source
    this.signal = signal
    this.isReset = since === undefined
    const { log, selection } = source
    this.place = since ?? log.end
    this.subscription = log.subscriptions.add(selection, this.resolveReads, log.end)
    signal?.addEventListener('abort', this.close)
    if (signal?.aborted === true) this.close()
  }

  get isClosed(): boolean {
    return this.closed
  }

  /** The cursor from which a new watcher would continue exactly where this one is. */
  get cursor(): string {
    return this.isReset ? this.source.log.cursor(-1) : this.snapshotPlace().cursor
  }

  next(): Promise<Result> {
    return new Promise((resolve) => {
      this.pendingReads.push(resolve)
      this.resolveReads()
    })
  }

  return(): Promise<Result> {
    this.close()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  readonly close = (): void => {
    if (this.closed) return
    this.closed = true
    this.signal?.removeEventListener('abort', this.close)
    this.page = []
    this.source.log.subscriptions.remove(this.source.selection, this.resolveReads)
    this.source.closed(this)
    this.resolveReads()
  }

  private readonly resolveReads = (): void => {
    while (this.pendingReads.length > 0) {
      const change = this.closed ? undefined : this.read()
      if (change === undefined && !this.closed) return
      const resolve = this.pendingReads.shift()
      if (change === undefined) resolve?.({ done: true, value: undefined })
      else resolve?.({ done: false, value: change })
    }
  }

  private read(): Change | undefined {
    if (!this.isReset && this.hasMissedChanges) {
      this.source.reset()
      this.isReset = true
    }
    if (this.isReset) return this.startSnapshot()
    const inSnapshot = this.page.shift()
    return inSnapshot === undefined ? this.nextChange() : this.snapshotChange(inSnapshot)
  }

  /**
   * Whether the log may have dropped a change that this watcher still needed. Normally only changes
   * of the watched keys count. But the subscription does not track changes that are older than
   * itself. So while the watcher reads those, any dropped unread change counts.
   */
  private get hasMissedChanges(): boolean {
    const { place, source, subscription } = this
    return place < subscription.since ? place < source.log.begin : place <= subscription.lastDropped
  }

  private nextChange(): Change | undefined {
    const { source, subscription } = this
    // The subscription lists only the matching changes that were made since it was created. A
    // watcher that resumes from an earlier cursor has to search the log for the older ones.
    while (this.place < subscription.since) {
      const change = source.log.at(this.place++)
      if (change !== undefined && selects(source.selection, change.key)) return change
    }
    const number = subscription.next(this.place)
    if (number === undefined) return undefined
    this.place = number + 1
    return source.log.at(number)
  }

  private startSnapshot(): Change {
    this.isReset = false
    this.place = this.source.log.end
    this.loadPage(undefined)
    return { type: 'reset', ...this.snapshotPlace() }
  }

  private snapshotChange(entry: Entry): Change {
    if (this.page.length === 0 && this.nextPage !== undefined) this.loadPage(this.nextPage)
    return { ...putOf(entry), ...this.snapshotPlace() }
  }

  /**
   * Returns the cursor for a change that is part of the snapshot. A watch cannot resume in the
   * middle of a snapshot, so resuming from any of these cursors but the last starts the snapshot
   * again.
   */
  private snapshotPlace(): { cursor: string; last?: true } {
    const { log } = this.source
    if (this.page.length > 0) return { cursor: log.cursor(-1) }
    return { cursor: log.cursor(this.place), last: true }
  }

  private loadPage(after: string | undefined): void {
    const { entries, next } = this.source.page(after, SNAPSHOT_PAGE)
    this.page = entries
    this.nextPage = next
  }
}

/**
 * Returns the current cursor of an iterator from `store.watch()`, even before its first change. For
 * an iterator that this package did not create, it returns `0`. Resuming from that cursor starts
 * with the whole state.
 */
export function cursorOf(watch: AsyncIterator<Change>): string {
  return watch instanceof Watcher ? watch.cursor : '0'
}
