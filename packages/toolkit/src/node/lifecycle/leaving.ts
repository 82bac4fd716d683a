import { onceEach } from '../../common/once-each.ts'
import { Condition } from '../../common/timing.ts'
import type { Logger } from '../../config/settings.ts'
import type { Clock } from '../../runtime/runtime.ts'
import { RunningWork } from './running-work.ts'

const POLL_MS = 5
/** The minimum time for a final handover, even if running work has used up the drain timeout. */
const SHORTEST_STEP_MS = 500

/**
 * The state of a shutdown that the features share: its deadlines, a helper for waiting, and a log
 * of warnings without duplicates.
 */
export class Leaving {
  /** Notified when a piece of work ends, so that `until` checks its condition at once. */
  readonly idle: Condition
  readonly work: RunningWork
  /** If true, `health()` reports `leaving`, although the process may still be serving normally. */
  isAnnounced = false
  /**
   * True if the process received a shutdown signal, and the signal did not come from a developer's
   * terminal or a file watcher.
   */
  isDeploy = false
  /**
   * Whether the application is reading a stream from `cluster.streams`. If so, an open HTTP
   * response may be forwarding that stream to a client, and the shutdown gives it time to finish.
   */
  isRelaying = (): boolean => false
  /** The deadline for the whole shutdown. */
  endsBy = Number.POSITIVE_INFINITY
  signalledAt: number | undefined
  /** The time at which the platform will kill the process, if it is known. */
  killedAt = Number.POSITIVE_INFINITY
  /**
   * Logs each distinct warning once. The handover runs at SIGTERM and again at `leave()`, and would
   * report a loss twice.
   */
  readonly warn: (text: string) => void
  private readonly clock: Clock

  constructor(clock: Clock, logger: Logger) {
    this.idle = new Condition(clock)
    this.work = new RunningWork(clock, this.idle)
    this.clock = clock
    this.warn = onceEach((text) => logger.warn(text))
  }

  endBy(time: number): void {
    this.endsBy = Math.min(this.endsBy, time)
  }

  /**
   * Returns the deadline for a step that starts now and may take `limitMs`. The shutdown's deadline
   * caps it, but does not cut the step to less than `SHORTEST_STEP_MS`.
   */
  deadlineIn(limitMs: number): number {
    const now = this.clock.now()
    return Math.min(now + limitMs, Math.max(this.endsBy, now + SHORTEST_STEP_MS))
  }

  /**
   * Resolves with true once `isDone` returns true, and with false at the deadline or after a stall.
   * @param isDone is called repeatedly, so it may also be used to start or send pending work
   * @param stallsAt returns the time at which to give up unless there is progress before then
   */
  async until(
    isDone: () => boolean,
    deadline: number,
    stallsAt = () => deadline,
  ): Promise<boolean> {
    while (!isDone()) {
      if (this.clock.now() >= Math.min(deadline, stallsAt())) return false
      await this.nextCheck()
    }
    return true
  }

  /** Resolves when a waiting step should check again: once some work has ended, or after a moment. */
  nextCheck(): Promise<void> {
    return this.idle.wait(POLL_MS)
  }
}
