import type { Clock } from '../../clock.ts'
import { limits } from '../../limits.ts'
import { isPeerFull } from './framing.ts'

/** The minimum window. Twenty senders with this many streams each fit the default `maxStreams`. */
const MIN_STREAMS = 12
/** The most bytes that the open streams to one peer may carry together. */
const MAX_OPEN_BYTES = 16 * 1024 * 1024
/** How long the window stays narrow after a refusal, since refusing is work for the peer too. */
const BACK_OFF_MS = 30_000

/**
 * Decides how many streams may carry messages to one peer at a time.
 *
 *   a stream fails or is slow                          the window halves
 *   a stream succeeds, and the backlog has grown       the window widens by one
 *
 * Only a growing backlog widens the window, because it would end in `ERR_OVERLOAD`. A single burst,
 * or callers that await their messages, lose nothing by waiting, and wider windows of many such
 * senders would overrun the peer.
 */
export class SendWindow {
  private readonly clock: Clock
  private readonly slowMs: number
  /** The window size, always between `MIN_STREAMS` and `limits.backlogStreams`. */
  private streams = MIN_STREAMS
  private narrowUntil = 0
  /** The longest backlog so far, plus the calls refused because it was full. It never decreases. */
  private demand = 0
  /** The round-trip time, estimated as the shortest time that connecting has taken. */
  private roundTripMs: number | undefined

  constructor(clock: Clock, timeoutMs: number) {
    this.clock = clock
    // The peer closes a stream that it cannot read within its timeout, and the window can double
    // before a stream shows the effect.
    this.slowMs = timeoutMs / 3
  }

  widthFor(bytes: number): number {
    // A message takes two round trips, so this allows 1,000 a second to a distant peer too.
    const forDistance = Math.min(2 * (this.roundTripMs ?? 0), limits.distantStreams)
    return Math.min(Math.max(this.streams, forDistance), MAX_OPEN_BYTES / bytes)
  }

  /** Records a new call, which found `backlog` unfinished messages ahead of its own. */
  offered(backlog: number, isRefused: boolean): void {
    this.demand = isRefused ? this.demand + 1 : Math.max(this.demand, backlog)
  }

  /** Runs one stream, and adjusts the window to its outcome. */
  async measure(stream: (connected: () => void) => Promise<void>): Promise<void> {
    const { clock, demand } = this
    const slowAt = clock.now() + this.slowMs
    try {
      await stream(this.timeDial())
    } catch (error) {
      if (isPeerFull(error)) this.narrowUntil = clock.now() + BACK_OFF_MS
      this.narrow()
      throw error
    }
    if (clock.now() < this.narrowUntil || clock.now() >= slowAt) this.narrow()
    else if (this.demand > demand) this.streams = Math.min(this.streams + 1, limits.backlogStreams)
  }

  private narrow(): void {
    this.streams = Math.max(this.streams / 2, MIN_STREAMS)
  }

  /**
   * Returns the function to call once connected. The time counts only after the event loop has polled
   * the socket once, so that a busy process does not mistake its peer for a distant one.
   */
  private timeDial(): () => void {
    const { clock } = this
    let polledAt: number | undefined
    if (this.roundTripMs !== 0) clock.defer(() => clock.defer(() => (polledAt = clock.now())))
    return () => {
      const tookMs = polledAt === undefined ? 0 : clock.now() - polledAt
      this.roundTripMs = Math.min(this.roundTripMs ?? tookMs, tookMs)
    }
  }
}
