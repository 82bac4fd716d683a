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
/**
 * A slow stream came close to its timeout. For the next `forMs`, the window therefore holds only
 * what the line carries in `targetMs`.
 */
const CAUTION = { targetMs: 1_000, forMs: 30_000 }
/** The share of the window that is kept after a pause, since other traffic may have begun. */
const RESTART_SHARE = 1 / 2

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
  private bytes = MIN_BYTES
  private round: Round | undefined
  private cautiousUntil = 0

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
      // TCP backs off after a loss, and new streams would keep a slow one from ever catching up.
      if (each.startedAt < slowBefore) room = MIN_BYTES
    }
    return total - largest < room
  }

  timerFor(bytes: number): TransitTimer {
    const { clock, slowMs } = this
    let startedAt: number
    let round: Round
    const writing = (): void => {
      startedAt = clock.now()
      round = this.round?.confirmedBytes === 0 ? this.round : { startedAt, confirmedBytes: 0 }
      this.round = round
    }
    const confirmed = (): void => {
      const now = clock.now()
      round.confirmedBytes += bytes + HEADER_BYTES
      const isSlow = now - startedAt >= slowMs
      if (isSlow) this.cautiousUntil = now + CAUTION.forMs
      const targetMs = now < this.cautiousUntil ? Math.min(CAUTION.targetMs, slowMs) : slowMs
      const proven = round.confirmedBytes * Math.min(targetMs / (now - round.startedAt), MAX_GROWTH)
      // A quick stream never narrows the window: its round may have had little to send.
      this.bytes = Math.max(proven, isSlow ? MIN_BYTES : this.bytes)
    }
    return { writing, confirmed }
  }

  /** Narrows the window after a failure or a pause, when the measurements may no longer hold. */
  restart(): void {
    this.bytes = Math.max(this.bytes * RESTART_SHARE, MIN_BYTES)
    this.round = undefined
  }
}
