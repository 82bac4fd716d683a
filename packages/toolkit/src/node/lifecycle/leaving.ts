import { Condition } from '../../common/timing.ts'
import type { Logger } from '../../config/settings.ts'
import type { Clock } from '../../runtime/runtime.ts'

const POLL_MS = 5
/** What a last handover gets if running work has used up the time. */
const SHORTEST_STEP_MS = 500

/** How a leaving process waits for its work and its transfers, and reports what it gives up. */
export class Leaving {
  /** Work that ends notifies this, since the next may begin before a poll would notice the gap. */
  readonly idle: Condition
  /** The process reports that it is leaving, although it may still serve as if it were not. */
  isAnnounced = false
  /** A signal has come, and not from a developer at a terminal or a file watcher. */
  isDeploy = false
  /** Whether this process is reading a stream, which an open response may be passing on. */
  isRelaying = (): boolean => false
  /** The time by which all steps together have to end. */
  endsBy = Number.POSITIVE_INFINITY
  signalledAt: number | undefined
  /** When the platform kills the process, if it has said so. */
  killedAt = Number.POSITIVE_INFINITY
  private readonly clock: Clock
  private readonly logger: Logger
  private readonly warned = new Set<string>()

  constructor(clock: Clock, logger: Logger) {
    this.idle = new Condition(clock)
    this.clock = clock
    this.logger = logger
  }

  endBy(time: number): void {
    this.endsBy = Math.min(this.endsBy, time)
  }

  /** The deadline of a step that begins now, and may take this long if there is time left. */
  deadlineIn(limitMs: number): number {
    const now = this.clock.now()
    return Math.min(now + limitMs, Math.max(this.endsBy, now + SHORTEST_STEP_MS))
  }

  /**
   * Resolves with true once `isDone` holds, and with false at the deadline or after a stall.
   * @param isDone is polled, so it may also send whatever is due
   * @param stallsAt the time at which to give up, unless there is progress before then
   */
  async until(
    isDone: () => boolean,
    deadline: number,
    stallsAt = () => deadline,
  ): Promise<boolean> {
    while (!isDone()) {
      if (this.clock.now() >= Math.min(deadline, stallsAt())) return false
      await this.idle.wait(POLL_MS)
    }
    return true
  }

  /** A process hands over at SIGTERM and again at `leave()`, but reports each loss once. */
  warn(text: string): void {
    if (!this.warned.has(text)) this.logger.warn(text)
    this.warned.add(text)
  }
}
