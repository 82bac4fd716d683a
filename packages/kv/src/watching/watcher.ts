import { onAbort } from '@hearsay/memberlist/internal'
import type { Change, Entry } from '../store.ts'
import { type ChangeLog, putOf } from './change-log.ts'
import { LogReader } from './log-reader.ts'
import { ownChange } from './stored-change.ts'
import type { Selection } from './subscriptions.ts'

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
 * the log from the moment when the snapshot began. If the watcher falls too far behind the log while
 * it reads a snapshot, it finishes that snapshot, and then starts a new one.
 *
 * A watcher holds at most one page of the snapshot. As with other iterators, `next` may be called
 * again before the previous call has resolved, and the calls resolve in order.
 */
export class Watcher implements AsyncIterableIterator<Change, undefined> {
  /** False for the agent, which only encodes the values, and does so once for all its watchers. */
  copiesValues = true
  private readonly source: WatcherSource
  private readonly unwatch: () => void
  private readonly reader: LogReader
  /** Whether the watcher has had a place in the log, so that a snapshot counts as a reset. */
  private hasHadPlace: boolean
  private page: Entry[] = []
  private nextPage: string | undefined
  private closed = false
  private readonly pendingReads: ((result: Result) => void)[] = []

  /**
   * @param since the number of the first change to read, or undefined to start with the whole state
   */
  constructor(source: WatcherSource, since: number | undefined, signal: AbortSignal | undefined) {
    this.source = source
    this.hasHadPlace = since !== undefined
    this.reader = new LogReader(source.log, source.selection, since, this.resolveReads)
    this.unwatch = onAbort(signal, this.close)
    if (signal?.aborted === true) this.close()
  }

  get isClosed(): boolean {
    return this.closed
  }

  /** The cursor from which a new watcher would continue exactly where this one is. */
  get cursor(): string {
    return this.snapshotPlace().cursor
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
    this.unwatch()
    this.page = []
    this.reader.close()
    this.source.closed(this)
    this.resolveReads()
  }

  private readonly resolveReads = (): void => {
    while (this.pendingReads.length > 0) {
      const change = this.closed ? undefined : this.read()
      if (change === undefined && !this.closed) return
      const resolve = this.pendingReads.shift()
      if (change === undefined) resolve?.({ done: true, value: undefined })
      else resolve?.({ done: false, value: this.copiesValues ? ownChange(change) : change })
    }
  }

  private read(): Change | undefined {
    const inSnapshot = this.page.shift()
    if (inSnapshot !== undefined) return this.snapshotChange(inSnapshot)
    return this.reader.place === undefined ? this.startSnapshot() : this.reader.next()
  }

  private startSnapshot(): Change {
    if (this.hasHadPlace) this.source.reset()
    this.hasHadPlace = true
    this.reader.restart()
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
   * again. The client may have discarded the first part.
   */
  private snapshotPlace(): { cursor: string; last?: true } {
    if (this.page.length > 0) return { cursor: this.source.log.noCursor }
    return { cursor: this.reader.cursor, last: true }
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

/** Makes a watch yield the store's own values, which the caller must not change. */
export function withoutCopies<Watch extends AsyncIterator<Change>>(watch: Watch): Watch {
  if (watch instanceof Watcher) watch.copiesValues = false
  return watch
}
