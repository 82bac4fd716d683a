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
/** The window normally holds as much as the line carries in this time. */
const TARGET_MS = 1_000
/**
 * A distant or busy peer confirms late even on a fast line. Its window covers this multiple of the
 * time of its quickest stream, or it could never grow.
 */
const DELAY_GAIN = 4
/**
 * Only sending more shows whether a late confirmation was due to the peer or to the line. That
 * risks a timeout, so after a slow stream `DELAY_GAIN` is not used for this long.
 */
const CAUTION_MS = 30_000
/** The share of the window that is kept after a pause, since other traffic may have begun. */
const RESTART_SHARE = 1 / 2

/** The streams that connected before the first of them was confirmed. */
interface Round {
  readonly startedAt: number
  confirmedBytes: number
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
  private quickestMs = Number.POSITIVE_INFINITY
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

  /** Starts timing a message, and returns the function to call when the peer has confirmed it. */
  sending(bytes: number): () => void {
    const { clock, slowMs } = this
    const startedAt = clock.now()
    const round = this.round?.confirmedBytes === 0 ? this.round : { startedAt, confirmedBytes: 0 }
    this.round = round
    return () => {
      const now = clock.now()
      round.confirmedBytes += bytes + HEADER_BYTES
      this.quickestMs = Math.min(this.quickestMs, now - startedAt)
      const isSlow = now - startedAt >= slowMs
      if (isSlow) this.cautiousUntil = now + CAUTION_MS
      const forDelayMs = now < this.cautiousUntil ? 0 : DELAY_GAIN * this.quickestMs
      const targetMs = Math.min(Math.max(TARGET_MS, forDelayMs), slowMs)
      const proven = round.confirmedBytes * Math.min(targetMs / (now - round.startedAt), MAX_GROWTH)
      // A quick stream never narrows the window: its round may have had little to send.
      this.bytes = Math.max(proven, isSlow ? MIN_BYTES : this.bytes)
    }
  }

  /** Narrows the window after a failure or a pause, when the measurements may no longer hold. */
  restart(): void {
    this.bytes = Math.max(this.bytes * RESTART_SHARE, MIN_BYTES)
    this.round = undefined
    this.quickestMs = Number.POSITIVE_INFINITY
  }
}
