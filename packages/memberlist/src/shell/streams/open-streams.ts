import type { Clock } from '../../clock.ts'
import type { StreamConnection } from '../../transport/transport.ts'

/**
 * Limits how often a stream's deadline is extended. With a timeout of 10 s, extensions are at least
 * 100 ms apart. Extending the deadlines of all waiting streams after each message would cost a
 * third more CPU.
 */
const EXTENSIONS_PER_TIMEOUT = 100

/**
 * The open streams to one peer. The peer accepts streams in the order in which they connected, so a
 * stream may have to wait for earlier ones. Its deadline is therefore extended when an earlier
 * stream finishes.
 */
export class OpenStreams {
  /** When each stream's deadline was last set, in the order in which the streams connected. */
  private readonly extendedAt = new Map<StreamConnection, number>()
  private readonly clock: Clock
  private readonly timeoutMs: number

  constructor(clock: Clock, timeoutMs: number) {
    this.clock = clock
    this.timeoutMs = timeoutMs
  }

  /** Runs an exchange, which calls `connected` with its stream. */
  async track(
    exchange: (connected: (stream: StreamConnection) => void) => Promise<void>,
  ): Promise<void> {
    let own: StreamConnection | undefined
    try {
      await exchange((stream) => {
        own = stream
        this.extendedAt.set(stream, this.clock.now())
      })
      this.extendAfter(own)
    } finally {
      if (own !== undefined) this.extendedAt.delete(own)
    }
  }

  private extendAfter(finished: StreamConnection | undefined): void {
    const { extendedAt, timeoutMs } = this
    const now = this.clock.now()
    const stepMs = Math.ceil(timeoutMs / EXTENSIONS_PER_TIMEOUT)
    let isLater = false
    extendedAt.forEach((at, stream) => {
      if (isLater && now - at >= stepMs) {
        extendedAt.set(stream, now)
        stream.deadline(timeoutMs)
      }
      isLater ||= stream === finished
    })
  }
}
