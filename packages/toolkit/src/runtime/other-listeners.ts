import { constants } from 'node:os'

export interface Reporter {
  readonly leftMs: number
  describeRequests(): string
  warn(text: string): void
}

/**
 * How long the process waits, after our own shutdown, for the application's other listeners for the
 * same signal. `HURRIED_MS` applies instead when a developer has stopped the process.
 */
const WAIT_MS = 5_000
const HURRIED_MS = 250
const ADVICE =
  'Remove that listener, or turn off the signal handling of the library that added it, and do its ' +
  'work in `beforeLeave` or `afterLeave` of shutDownOnSignal.'

/**
 * Coordinates with the other listeners that received the same signal as `shutDownOnSignal`. Each of
 * them shuts something down, and then calls `process.exit`, raises the signal again, or lets the
 * event loop run out of work.
 */
export class OtherListeners {
  private readonly signal: NodeJS.Signals
  private readonly waitMs: number
  private readonly reporter: Reporter
  private unfinished: number
  /** The number of signals that the process has sent to itself and that have not arrived yet. */
  private pendingOwnSignals = 0
  private finished: (() => void) | undefined

  constructor(signal: NodeJS.Signals, count: number, isHurried: boolean, reporter: Reporter) {
    this.signal = signal
    this.unfinished = Math.max(1, count)
    this.waitMs = isHurried ? HURRIED_MS : WAIT_MS
    this.reporter = reporter
    // Wrap `process.kill` to recognize signals that this process sends to itself, because Node does
    // not report a signal's sender.
    const kill = process.kill.bind(process)
    process.kill = (pid, sent = 'SIGTERM') => {
      const isSame = sent === signal || sent === constants.signals[signal]
      if (pid === process.pid && isSame) this.raised()
      return kill(pid, sent)
    }
    process.prependListener('exit', this.warnOfExit)
  }

  /**
   * Whether the process has sent this signal to itself. If so, the signal is recorded as having
   * arrived.
   */
  hasRaised(signal: NodeJS.Signals): boolean {
    if (this.pendingOwnSignals === 0 || signal !== this.signal) return false
    this.pendingOwnSignals--
    return true
  }

  /**
   * Called after our own shutdown. Waits for the application's other signal listeners to finish.
   * The wait does not keep the process alive, so an idle process exits immediately.
   */
  finish(): Promise<void> {
    process.off('exit', this.warnOfExit)
    if (this.unfinished <= 0) return Promise.resolve()
    return new Promise((resolve) => {
      this.finished = resolve
      const giveUp = (): void => {
        this.reporter.warn(
          `The process exits now, although another listener for ${this.signal} may still be at work. ${ADVICE}`,
        )
        resolve()
      }
      setTimeout(giveUp, Math.max(0, Math.min(this.waitMs, this.reporter.leftMs))).unref()
    })
  }

  private raised(): void {
    this.pendingOwnSignals++
    if (--this.unfinished <= 0) this.finished?.()
  }

  private readonly warnOfExit = (): void => {
    const requests = this.reporter.describeRequests()
    const lost = requests === '' ? '' : `the requests ${requests}, and `
    this.reporter.warn(
      `The process exits in the middle of its shutdown, which cuts off ${lost}the hooks that have not run. ` +
        `If another listener for ${this.signal} called process.exit(): ${ADVICE}`,
    )
  }
}
