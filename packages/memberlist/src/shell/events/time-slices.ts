import { type Clock, systemClock } from '../../clock.ts'

/** How long callbacks run before the event loop gets a turn: at least, and at most. */
const SLICE_MS = 10
const LONGEST_SLICE_MS = 2_500
/** Callbacks get this multiple of the time that the process spends on its other work. */
const SHARE = 4
/** `SHARE` lengthens a slice only this far, so that an overloaded member still answers probes. */
const SHARE_LIMIT_MS = 500
/**
 * How many turns of the event loop the queue pauses between two slices. One turn is not enough to
 * send the replies: after a slow callback, links and overdue timers first spend a few turns reading
 * the sockets. A turn with `SLICE_MS` of other work ends the pause early, or callbacks would starve.
 */
const PAUSE_TURNS = 4

/** The time that the callbacks of all members in this thread have taken. */
let allCallbacksMs = 0

/** Decides when callbacks pause. Slices grow with the process's other work, so callbacks keep up. */
export class TimeSlices {
  private readonly clock: Pick<Clock, 'now'>
  private readonly resume: () => void
  private leftMs = SLICE_MS
  private countedAt = 0
  /** How many more short turns `watchTurns` waits for, or 0 if it is not running. */
  private turnsLeft = 0

  constructor(clock: Pick<Clock, 'now'>, resume: () => void) {
    this.clock = clock
    this.resume = resume
  }

  get isPaused(): boolean {
    return this.leftMs <= 0
  }

  startCounting(): void {
    this.countedAt = this.clock.now()
  }

  /** Charges the latest task's time to the slice, and begins a pause if that is used up. */
  count(): void {
    const spentMs = this.clock.now() - this.countedAt
    this.countedAt += spentMs
    allCallbacksMs += spentMs
    if (this.isPaused) return
    this.leftMs -= spentMs
    if (this.leftMs > 0) return
    const isWatching = this.turnsLeft > 0
    this.turnsLeft = PAUSE_TURNS
    if (!isWatching) void this.watchTurns()
  }

  /** Begins a new slice after each long turn, and a last one after a row of short turns. */
  private async watchTurns(): Promise<void> {
    let otherWorkMs = 0
    while (this.turnsLeft > 0) {
      // Other members' callbacks are left out, or two members would lengthen each other's slices.
      const before = this.clock.now() - allCallbacksMs
      // The turn is a real one, so that a test's fake timers cannot stop the queue.
      await new Promise<void>((resolve) => systemClock.defer(resolve))
      const turnMs = this.clock.now() - allCallbacksMs - before
      otherWorkMs += turnMs
      if (turnMs >= SLICE_MS) this.turnsLeft = PAUSE_TURNS
      else if (--this.turnsLeft > 0) continue
      this.leftMs = sliceAfter(otherWorkMs)
      otherWorkMs = 0
      this.resume()
    }
  }
}

/** The length of the next slice, given the other work since the previous slice began. */
function sliceAfter(otherWorkMs: number): number {
  const shareMs = Math.min(SHARE * otherWorkMs, SHARE_LIMIT_MS)
  return Math.min(Math.max(SLICE_MS, shareMs, otherWorkMs), LONGEST_SLICE_MS)
}
