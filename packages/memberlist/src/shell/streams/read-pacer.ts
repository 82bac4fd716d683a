import type { StreamMessage } from '../../wire/stream.ts'
import { refusals, StreamRejection } from '../../wire/stream-refusal.ts'
import type { Parts } from '../setup/parts.ts'
import { yieldToLoop } from './framing.ts'
import { PeerQueues, type QueuedStream } from './peer-queues.ts'
import type { LimitedStream, StreamLimiter } from './stream-limiter.ts'

/** How often a waiting stream checks for free memory, while at most `POLLED_STREAMS` are open. */
const ROOM_POLL_MS = 20
const POLLED_STREAMS = 256
const READS_PER_HOST = 4
/**
 * While more than this many streams are open, small requests wait in a queue for their host.
 * Otherwise they are read at once. Large requests are always queued.
 */
const MANY_STREAMS = 32
const LARGE_BYTES = 64 * 1024
/**
 * If a host's queue makes no progress for this long, we read its waiting requests anyway. The
 * `StreamLimiter` still limits their memory.
 */
const STALL_MS = 2_000
/** How long a large request may wait while other requests from the same host are read. */
const LONGEST_WAIT_MS = 60_000

/** Reserves `bytes` of memory for a stream. Returns a promise if the stream has to wait for it. */
export type Hold = (bytes: number) => Promise<void> | undefined

/** Decides when a stream is read. While it waits, its bytes stay in the kernel or with the peer. */
export class ReadPacer {
  private readonly parts: Parts
  private readonly limiter: StreamLimiter
  private readonly small: PeerQueues
  private readonly large: PeerQueues

  constructor(parts: Parts, limiter: StreamLimiter) {
    this.parts = parts
    this.limiter = limiter
    this.small = new PeerQueues(parts.clock, STALL_MS)
    this.large = new PeerQueues(parts.clock, STALL_MS)
  }

  hold(limited: LimitedStream, bytes: number): Promise<void> | undefined {
    return this.limiter.reserve(limited, bytes) ? undefined : this.waitForRoom(limited, bytes)
  }

  /**
   * Reads an incoming request. Go's memberlist may open many streams at once, so requests can be
   * queued by host. Large requests always are, and small ones only while many streams are open.
   */
  async request(
    limited: LimitedStream,
    read: (hold: Hold) => Promise<StreamMessage>,
  ): Promise<StreamMessage> {
    let queued: QueuedStream | undefined
    let message: StreamMessage | undefined
    try {
      message = await read((bytes) => {
        if (bytes === 0 || queued !== undefined) return this.hold(limited, bytes)
        if (bytes < LARGE_BYTES) {
          return this.limiter.size > MANY_STREAMS
            ? this.waitAsSmall(limited, bytes)
            : this.hold(limited, bytes)
        }
        queued = this.large.add(limited.host, () => READS_PER_HOST)
        return this.waitAsLarge(limited, bytes, queued)
      })
      return message
    } finally {
      queued?.end(message !== undefined)
    }
  }

  /**
   * Queues a small request. Thousands of requests in one turn of the event loop would delay probes.
   */
  private async waitAsSmall(limited: LimitedStream, bytes: number): Promise<void> {
    await this.hold(limited, bytes)
    const queued = this.small.add(limited.host, () => READS_PER_HOST)
    await queued.turn
    await yieldToLoop(this.parts.clock)
    queued.end(true)
    // This throws if the stream was evicted while it waited. If it carried a user message, a
    // hearsay sender then resends that message.
    await this.hold(limited, bytes)
  }

  /**
   * Queues a large request, which keeps its slot until it is fully read. If we read many large
   * requests at once, they could use up the memory before any of them is complete.
   */
  private async waitAsLarge(
    limited: LimitedStream,
    bytes: number,
    { turn }: QueuedStream,
  ): Promise<void> {
    await this.hold(limited, LARGE_BYTES)
    limited.stream.deadline(LONGEST_WAIT_MS)
    await turn
    await yieldToLoop(this.parts.clock)
    limited.stream.deadline(this.parts.prepared.settings.tcpTimeoutMs)
    await this.hold(limited, bytes)
  }

  private async waitForRoom(limited: LimitedStream, bytes: number): Promise<void> {
    const { clock, prepared } = this.parts
    const until = clock.now() + prepared.settings.tcpTimeoutMs
    do {
      // Each check for free memory scans all streams, so the pause between checks grows with the
      // number of open streams.
      const pauseMs = ROOM_POLL_MS * Math.max(1, this.limiter.size / POLLED_STREAMS) ** 2
      await new Promise<void>((resolve) => clock.after(pauseMs, resolve, true))
      if (this.parts.isClosed || limited.isEvicted || clock.now() > until) {
        throw new StreamRejection('overload', refusals.overloaded)
      }
    } while (!this.limiter.reserve(limited, bytes))
  }
}
