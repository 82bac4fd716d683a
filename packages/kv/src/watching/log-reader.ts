import { kvLimits } from '../limits.ts'
import { Backlog, type KeptChange } from './backlogs.ts'
import type { ChangeLog } from './change-log.ts'
import type { KeyChange } from './stored-change.ts'
import type { Selection, Subscriber, Subscription } from './subscriptions.ts'

/**
 * Reads one watcher's changes in order: first those in its backlog, and then those in the log. It
 * never skips a change. If a change cannot be kept for it, it loses its place instead.
 */
export class LogReader implements Subscriber {
  /** All selected changes before this number have been read. Undefined if the place is lost. */
  place: number | undefined
  isWaiting = true
  readonly wake: () => void
  private readonly log: ChangeLog
  private readonly selection: Selection
  private readonly subscription: Subscription
  private readonly backlog = new Backlog(() => this.losePlace())

  /** @param wake called when the log gets a selected change, unless the last `next` returned one */
  constructor(log: ChangeLog, selection: Selection, place: number | undefined, wake: () => void) {
    this.log = log
    this.selection = selection
    this.place = place
    this.wake = wake
    this.subscription = log.subscriptions.add(selection, this)
  }

  /** The cursor from which another reader would continue. It passes over changes of other keys. */
  get cursor(): string {
    const { backlog, log, place, subscription } = this
    if (place === undefined) return log.noCursor
    return log.cursor(backlog.changes.first?.number ?? subscription.next(place) ?? log.end)
  }

  /** Returns the next change, or undefined if there is none yet or the place is lost. */
  next(): KeyChange | undefined {
    const { backlog, log, place, subscription } = this
    if (place === undefined) return undefined
    const kept = log.backlogs.shift(backlog)
    const number = kept?.number ?? subscription.next(place)
    this.isWaiting = number === undefined
    if (number === undefined) return undefined
    this.place = number + 1
    return kept === undefined ? log.at(number) : log.readKept(kept)
  }

  /** Gives a reader that has no place the end of the log as its new one. */
  restart(): void {
    this.place = this.log.end
  }

  keep(leaving: KeptChange): void {
    const { backlog, log, subscription } = this
    // The leaving change is the oldest that the subscription lists, so all listed ones are unread.
    const isTooFarBehind =
      backlog.changes.size + subscription.size > kvLimits.changes ||
      backlog.valueBytes + subscription.valueBytes > kvLimits.changeBytes
    if (isTooFarBehind) this.losePlace()
    else log.backlogs.push(backlog, leaving)
  }

  close(): void {
    this.losePlace()
    this.log.subscriptions.remove(this.selection, this)
  }

  private losePlace(): void {
    this.place = undefined
    this.log.backlogs.clear(this.backlog)
  }
}
