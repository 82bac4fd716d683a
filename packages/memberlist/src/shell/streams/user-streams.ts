import { backoff } from '../../backoff.ts'
import type { Clock } from '../../clock.ts'
import { MemberlistError, overloaded, tooLargeForStream } from '../../errors.ts'
import { limits } from '../../limits.ts'
import { endpointText } from '../../transport/address.ts'
import { timeoutError, untilAborted } from '../../transport/errors.ts'
import type { Endpoint } from '../../transport/transport.ts'
import { refusals } from '../../wire/stream-refusal.ts'
import { encodeUserStream } from '../../wire/user.ts'
import type { Parts } from '../setup/parts.ts'
import { type PeerQueue, PeerQueues } from './peer-queues.ts'

/** Streams to one peer at a time. Twenty such senders fit the default `maxStreams`. */
const NEAR_STREAMS = 12
const FAR_STREAMS = 256
const OPEN_BYTES = 16 * 1024 * 1024
const pauseMs = backoff(20, 500)

/** Sends one message on a new stream, and resolves when the peer has read it. */
type Attempt = (message: Uint8Array, connected: () => void) => Promise<void>

/** Sends the application's messages no faster than each peer reads them. Unlike Go. */
export class UserStreams {
  /** The unfinished messages that had to wait for their turn. */
  readonly backlog = new Set<Promise<void>>()
  private readonly parts: Parts
  private readonly queues: PeerQueues

  constructor(parts: Parts) {
    this.parts = parts
    this.queues = new PeerQueues(parts.clock, parts.prepared.settings.tcpTimeoutMs)
  }

  async send(
    to: Endpoint,
    payload: Uint8Array,
    attempt: Attempt,
    signal?: AbortSignal,
  ): Promise<void> {
    const { length } = payload
    if (length > limits.userMessageBytes) throw tooLargeForStream(length)
    const { nameBytes, settings } = this.parts.prepared
    const peer = endpointText(to.host, to.port)
    // A peer gets no more places than stay free, so a burst leaves room for messages to others.
    const free = 2 * limits.userStreams - this.queues.size
    if (this.queues.sizeOf(peer) >= free) throw overloaded(`${this.queues.size} messages by stream`)
    const queued = this.queues.add(peer, (queue) => widthFor(queue, length))
    const sent = untilAborted(queued.turn, signal, `Sending to ${peer}`).then((isTurn) => {
      if (!isTurn) throw timeoutError(to, settings.tcpTimeoutMs)
      return this.deliver(encodeUserStream(payload, nameBytes), queued.queue, attempt, signal)
    })
    if (queued.queue.waiting.size > 0) this.backlog.add(sent)
    let hasArrived = false
    try {
      await sent
      hasArrived = true
    } finally {
      this.backlog.delete(sent)
      queued.end(hasArrived)
    }
  }

  /** Only a refusal proves that the peer has not got the message, so only that is tried again. */
  private async deliver(
    message: Uint8Array,
    queue: PeerQueue,
    attempt: Attempt,
    signal?: AbortSignal,
  ): Promise<void> {
    const { clock, prepared } = this.parts
    const givesUpAt = clock.now() + prepared.settings.tcpTimeoutMs
    for (let refused = 0; ; refused++) {
      try {
        return await attempt(message, timeDial(clock, queue))
      } catch (error) {
        const isFull =
          error instanceof MemberlistError && error.data['answer'] === refusals.overloaded
        if (!isFull || clock.now() >= givesUpAt) throw error
      }
      const pause = new Promise<void>((resolve) => clock.after(pauseMs(refused), resolve, true))
      await untilAborted(pause, signal, 'Sending')
    }
  }
}

/**
 * Returns what to call once connected. The time counts only after the event loop has looked at the
 * socket once: a busy process must not take its peer for distant, and open still more streams.
 */
function timeDial(clock: Clock, queue: PeerQueue): () => void {
  let polledAt: number | undefined
  if (queue.roundTripMs !== 0) clock.defer(() => clock.defer(() => (polledAt = clock.now())))
  return () => {
    const tookMs = polledAt === undefined ? 0 : clock.now() - polledAt
    queue.roundTripMs = Math.min(queue.roundTripMs ?? tookMs, tookMs)
  }
}

/** A message takes two round trips, so this allows 1,000 a second to a distant peer too. */
function widthFor({ roundTripMs = 0 }: PeerQueue, bytes: number): number {
  return Math.min(Math.max(NEAR_STREAMS, 2 * roundTripMs), FAR_STREAMS, OPEN_BYTES / bytes)
}
