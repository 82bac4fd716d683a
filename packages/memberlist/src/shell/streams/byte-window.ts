import type { Clock } from '../../clock.ts'

/** The first and smallest window. A line of 64 kbit/s carries this much in half a second. */
const MIN_BYTES = 4 * 1024
/** Even an empty message uses the line, so each counts as this much larger than it is. */
const HEADER_BYTES = 48
/**
 * The window grows to at most this multiple of the confirmed bytes. A traffic shaper lets a short
 * burst pass at full speed, so a few quick bytes do not prove that the line is fast.
 */
const MAX_GROWTH = 12
/** A congested line gets the bytes that it carries in this time. */
const CONGESTED_TARGET_MS = 1_000
/** A line counts as congested for this long after its last slow message. */
const CONGESTED_MS = 30_000
/** The share of the window that is kept after a pause, since other traffic may have begun. */
const RESTART_SHARE = 1 / 2

/**
 * While the line is `clear`, the window grows to the bytes that the line carries in `slowMs`. A
 * distant or busy peer needs that much, because it confirms late even on a fast line.
 *
 * The line is `congested` after a message has taken `slowMs`. The window then aims lower, so that
 * the messages in flight still arrive in time if the line slows down further.
 */
interface State {
  readonly name: 'clear' | 'congested'
  /** When the state ends by itself. */
  readonly until: number
}

const CLEAR: State = { name: 'clear', until: Number.POSITIVE_INFINITY }

/** The streams that began to write before the first of them was confirmed. */
interface Round {
  readonly startedAt: number
  confirmedBytes: number
}

/** Times one message on the line, without the work that this process does before and after. */
export interface TransitTimer {
  /** Call it when the message is encoded, just before its first byte is written. */
  readonly writing: () => void
  /** Call it as soon as the peer has confirmed the message. */
  readonly confirmed: () => void
}

export interface InFlight {
  readonly bytes: number
  readonly startedAt: number
}

/**
 * Limits the bytes in flight to one peer. Concurrent streams share the line, so too many of them
 * all time out, although each would arrive on its own. The window therefore follows the rate at
 * which the peer confirms messages, and never holds more than the line has carried in `slowMs`.
 */
export class ByteWindow {
  private readonly clock: Clock
  private readonly slowMs: number
  private state: State = CLEAR
  /** The size of the window, never below `MIN_BYTES`. */
  private bytes = MIN_BYTES
  /** The newest round. A stream joins it until its first confirmation. */
  private round: Round | undefined

  constructor(clock: Clock, slowMs: number) {
    this.clock = clock
    this.slowMs = slowMs
  }

  /**
   * Whether a message may start beside those in flight. The largest message does not count, so a
   * message of any size can be sent, and small messages can pass it.
   */
  admits(bytes: number, inFlight: Iterable<InFlight>): boolean {
    const slowBefore = this.clock.now() - this.slowMs
    let room = this.bytes
    let total = bytes
    let largest = bytes
    for (const each of inFlight) {
      total += each.bytes + HEADER_BYTES
      largest = Math.max(largest, each.bytes)
      // A late message is large, or its TCP has backed off after a loss. New streams would take most
      // of the line until that message times out.
      if (each.startedAt < slowBefore) room = MIN_BYTES
    }
    return total - largest < room
  }

  timerFor(bytes: number): TransitTimer {
    let startedAt: number
    let round: Round
    const writing = (): void => {
      startedAt = this.clock.now()
      round = this.round?.confirmedBytes === 0 ? this.round : { startedAt, confirmedBytes: 0 }
      this.round = round
    }
    const confirmed = (): void => {
      const now = this.clock.now()
      round.confirmedBytes += bytes + HEADER_BYTES
      if (now - startedAt >= this.slowMs) this.becomeCongested(now)
      else if (now >= this.state.until) this.becomeClear()
      this.widen(round, now)
    }
    return { writing, confirmed }
  }

  /** Also drops the window's size, which was measured while the line was faster. */
  private becomeCongested(now: number): void {
    this.state = { name: 'congested', until: now + CONGESTED_MS }
    this.bytes = MIN_BYTES
  }

  private becomeClear(): void {
    this.state = CLEAR
  }

  /** A low rate never narrows the window here, because the round may have had little to send. */
  private widen({ startedAt, confirmedBytes }: Round, now: number): void {
    const { slowMs, state } = this
    const targetMs = state.name === 'congested' ? Math.min(CONGESTED_TARGET_MS, slowMs) : slowMs
    const growth = Math.min(targetMs / (now - startedAt), MAX_GROWTH)
    this.bytes = Math.max(this.bytes, confirmedBytes * growth)
  }

  /** Narrows the window after a failure or a pause, when the measurements may no longer hold. */
  restart(): void {
    this.bytes = Math.max(this.bytes * RESTART_SHARE, MIN_BYTES)
    this.round = undefined
  }
}
