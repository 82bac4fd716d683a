import type { Clock } from '../../clock.ts'
import { limits } from '../../limits.ts'
import { isPeerFull } from './framing.ts'

/** Twenty senders with so many streams fit the default `maxStreams`. */
const FIRST_STREAMS = 12
const OPEN_BYTES = 16 * 1024 * 1024
/** How long the window stays narrow after a refusal, since refusing is work for the peer too. */
const BACK_OFF_MS = 30_000

/**
 * How many streams may carry messages to one peer at a time. The window widens only while the
 * backlog grows, which would end in refused calls. A single burst, or callers that await their
 * messages, lose nothing by waiting, and wider windows of many such senders would overrun the peer.
 */
export class SendWindow {
  private readonly clock: Clock
  private readonly slowMs: number
  private streams = FIRST_STREAMS
  private narrowUntil = 0
  private longestBacklog = 0
  /** How many calls have found the backlog at its longest. */
  private growth = 0
  /** The shortest time that connecting has taken. */
  private roundTripMs: number | undefined

  constructor(clock: Clock, timeoutMs: number) {
    this.clock = clock
    // The window can double before a stream shows the effect, and streams must still end in time.
    this.slowMs = timeoutMs / 3
  }

  widthFor(bytes: number): number {
    // A message takes two round trips, so this allows 1,000 a second to a distant peer too.
    const forDistance = Math.min(2 * (this.roundTripMs ?? 0), limits.distantStreams)
    return Math.min(Math.max(this.streams, forDistance), OPEN_BYTES / bytes)
  }

  /** A call has found so many unfinished messages before its own. */
  offered(backlog: number, isRefused: boolean): void {
    if (isRefused || backlog > this.longestBacklog) this.growth++
    this.longestBacklog = Math.max(this.longestBacklog, backlog)
  }

  /** Runs one stream, and adjusts the window to how it went. */
  async measure(stream: (connected: () => void) => Promise<void>): Promise<void> {
    const { clock, growth } = this
    const startedAt = clock.now()
    try {
      await stream(this.timeDial())
    } catch (error) {
      if (isPeerFull(error)) this.narrowUntil = clock.now() + BACK_OFF_MS
      this.narrow()
      throw error
    }
    const now = clock.now()
    if (now < this.narrowUntil || now - startedAt >= this.slowMs) this.narrow()
    else if (this.growth > growth) this.streams = Math.min(this.streams + 1, limits.backlogStreams)
  }

  private narrow(): void {
    this.streams = Math.max(this.streams / 2, FIRST_STREAMS)
  }

  /**
   * Returns what to call once connected. The time counts only after the event loop has looked at the
   * socket once, so that a busy process does not take its peer for distant.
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
