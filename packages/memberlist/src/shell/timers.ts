import type { CancelTimer, Clock } from '../clock.ts'
import { judgeLateness, type Timer } from '../core/index.ts'
import { printWarning } from '../user-errors.ts'

/** No real timer fires this early. */
const FAKED_MS = 100

export interface TimersOptions {
  readonly clock: Clock
  /** If a timer fires later than this, we conclude that the process was paused or blocked. */
  readonly latenessThresholdMs: number
  readonly drain: () => Promise<void>
  readonly fire: (timer: Timer) => void
  readonly stalled: (pausedMs: number) => void
}

interface Pending {
  readonly timer: Timer
  readonly dueAt: number
  earlyWakes: number
  cancel: CancelTimer | undefined
}

/**
 * Runs the timers of one member, and notices when they fire late.
 *
 * A Go process answers probes even while one of its goroutines is busy. A Node process that was
 * blocked runs its expired timers first, and only then reads the acks that wait in its sockets. So
 * a timer that is more than 50 ms late is held back until the sockets have been read, as are all
 * timers that expire meanwhile. If that timer is later than `latenessThresholdMs`, the engine is
 * notified that this process stalled.
 *
 * Only that first timer's lateness counts, so a pause that begins while the sockets are being read
 * may go unreported. Judging every timer would make a constantly busy process abandon so many probes
 * that it might never detect a failed member.
 *
 * The number of timers is bounded: the engine has a few for itself, and some for each suspicion and
 * each pending ping.
 */
export class Timers {
  private readonly options: TimersOptions
  private readonly pending = new Set<Pending>()
  /** The timers that are held back until the sockets have been read. */
  private late: Timer[] | undefined
  private closed = false
  private hasWarned = false

  constructor(options: TimersOptions) {
    this.options = options
  }

  set(timer: Timer, delayMs: number): void {
    if (this.closed) return
    const pending: Pending = {
      timer,
      dueAt: this.options.clock.now() + delayMs,
      earlyWakes: 0,
      cancel: undefined,
    }
    this.pending.add(pending)
    this.wait(pending, delayMs)
  }

  close(): void {
    this.closed = true
    for (const { cancel } of this.pending) cancel?.()
    this.pending.clear()
    this.late = undefined
  }

  private wait(pending: Pending, delayMs: number): void {
    pending.cancel = this.options.clock.after(delayMs, () => this.onTimeout(pending), true)
  }

  /**
   * Handles a Node timer that has fired. If the deadline has not been reached, it waits again:
   * Node's timers may fire a little early, and cannot wait longer than `LONGEST_TIMEOUT_MS`.
   */
  private readonly onTimeout = (pending: Pending): void => {
    const latenessMs = this.options.clock.now() - pending.dueAt
    if (latenessMs <= -1) {
      // A timer that was set before a test faked the clock is early too, but only once.
      if (latenessMs < -FAKED_MS && ++pending.earlyWakes > 1) this.warnOfFakeTimers()
      this.wait(pending, -latenessMs)
      return
    }
    this.pending.delete(pending)
    if (this.late !== undefined) this.late.push(pending.timer)
    else if (judgeLateness(latenessMs, this.options.latenessThresholdMs) === 'fire') {
      this.options.fire(pending.timer)
    } else {
      this.late = [pending.timer]
      void this.fireLate(latenessMs)
    }
  }

  private warnOfFakeTimers(): void {
    if (this.hasWarned) return
    this.hasWarned = true
    printWarning(
      'The timers are faked but the clock is not, so this member does not follow them. With node:test, mock Date too. With other fake timers, fake performance too.',
    )
  }

  private async fireLate(latenessMs: number): Promise<void> {
    await this.options.drain().catch(() => undefined)
    const late = this.late
    this.late = undefined
    if (late === undefined || this.closed) return
    const { latenessThresholdMs, stalled } = this.options
    if (judgeLateness(latenessMs, latenessThresholdMs) === 'stalled') stalled(latenessMs)
    for (const timer of late) if (!this.closed) this.options.fire(timer)
  }
}
