import type { Clock } from '../../clock.ts'
import { limits } from '../../limits.ts'
import { isPeerFull } from './framing.ts'

/**
 * The smallest window: this many streams to one peer may be open at once, unless their messages are
 * large. Twenty senders that each open this many stay within the receiver's default `maxStreams`.
 */
const MIN_STREAMS = 12
/**
 * Limits the concurrency of large messages. A message of n bytes starts only while fewer than
 * `MAX_OPEN_BYTES` / n streams to the peer are open. This is no cap on the total, because the open
 * streams may carry larger messages.
 */
const MAX_OPEN_BYTES = 16 * 1024 * 1024
/**
 * How long we keep the number of concurrent streams low after a peer refused a stream as
 * overloaded. Refusing streams costs the peer time too.
 */
const BACK_OFF_MS = 30_000

/**
 * Decides how many streams may carry messages to one peer at a time. That number is called the
 * window, and the backlog is the number of unfinished messages to the peer.
 *
 *   a stream fails or is slow                          the window halves
 *   a stream succeeds, and the backlog has grown       the window widens by one
 *
 * The window widens only while the backlog grows, which would otherwise end in `ERR_OVERLOAD`. A
 * single burst, or a caller that awaits its messages, loses nothing by waiting. If many such
 * senders widened their windows, they would overload the peer.
 */
export class SendWindow {
  private readonly clock: Clock
  private readonly slowMs: number
  /** The window size, always between `MIN_STREAMS` and `limits.backlogStreams`. */
  private streams = MIN_STREAMS
  private narrowUntil = 0
  /**
   * A measure of how far the backlog has grown: the largest number of unfinished messages so far,
   * plus the number of sends that we refused because the queue was full. It never decreases. The
   * window widens only if this value rose while a stream was running.
   */
  private demand = 0
  /** The round-trip time, estimated as the shortest time that connecting has taken. */
  private roundTripMs: number | undefined

  constructor(clock: Clock, timeoutMs: number) {
    this.clock = clock
    // A stream counts as slow after a third of the timeout, which makes the window shrink well
    // before streams time out. The margin is needed because the number of streams can double before
    // any of them slows down, and the peer closes a stream that it cannot read in time.
    this.slowMs = timeoutMs / 3
  }

  widthFor(bytes: number): number {
    // A message occupies its stream for two round trips. Allowing two streams per millisecond of
    // round-trip time therefore gives 1,000 messages a second, even to a distant peer.
    const forDistance = Math.min(2 * (this.roundTripMs ?? 0), limits.distantStreams)
    return Math.min(Math.max(this.streams, forDistance), MAX_OPEN_BYTES / bytes)
  }

  /**
   * Records an attempt to send a message. `backlog` is the number of earlier messages to this peer
   * that are still unfinished.
   */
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
   * Starts timing a connection attempt, and returns the function to call once it has connected. The
   * timing begins only after the event loop has polled the socket once, so that our own busy event
   * loop does not make the peer look distant.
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
