import { backoff } from '../../backoff.ts'
import { overloaded, tooLargeForStream } from '../../errors.ts'
import { limits } from '../../limits.ts'
import { endpointText } from '../../transport/address.ts'
import { timeoutError, untilAborted } from '../../transport/errors.ts'
import type { Endpoint } from '../../transport/transport.ts'
import { encodeUserStream } from '../../wire/user.ts'
import type { Parts } from '../setup/parts.ts'
import { isPeerFull } from './framing.ts'
import { PeerQueues } from './peer-queues.ts'
import { SendWindow } from './send-window.ts'

const pauseMs = backoff(20, 500)

/** Sends one message on a new stream, and resolves when the peer has read it. */
type Attempt = (message: Uint8Array, connected: () => void) => Promise<void>

/** Sends the application's messages no faster than each peer reads them. Unlike Go. */
export class UserStreams {
  /** The unfinished messages that had to wait for their turn. */
  readonly backlog = new Set<Promise<void>>()
  private readonly parts: Parts
  private readonly queues: PeerQueues
  /** By peer, while it has unfinished messages. */
  private readonly windows = new Map<string, SendWindow>()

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
    const window = this.windows.get(peer) ?? new SendWindow(this.parts.clock, settings.tcpTimeoutMs)
    const unfinished = this.queues.sizeOf(peer)
    // A peer gets no more places than stay free, so a burst leaves room for messages to others.
    const isRefused = unfinished >= 2 * limits.userStreams - this.queues.size
    window.offered(unfinished, isRefused)
    if (isRefused) throw overloaded(`${this.queues.size} messages by stream`)
    this.windows.set(peer, window)
    const queued = this.queues.add(peer, () => window.widthFor(length))
    const sent = untilAborted(queued.turn, signal, `Sending to ${peer}`).then((isTurn) => {
      if (!isTurn) throw timeoutError(to, settings.tcpTimeoutMs)
      return this.deliver(encodeUserStream(payload, nameBytes), window, attempt, signal)
    })
    if (queued.queue.waiting.size > 0) this.backlog.add(sent)
    let hasArrived = false
    try {
      await sent
      hasArrived = true
    } finally {
      this.backlog.delete(sent)
      queued.end(hasArrived)
      if (this.queues.sizeOf(peer) === 0) this.windows.delete(peer)
    }
  }

  /** Only a refusal proves that the peer has not got the message, so only that is tried again. */
  private async deliver(
    message: Uint8Array,
    window: SendWindow,
    attempt: Attempt,
    signal?: AbortSignal,
  ): Promise<void> {
    const { clock, prepared } = this.parts
    const givesUpAt = clock.now() + prepared.settings.tcpTimeoutMs
    for (let refused = 0; ; refused++) {
      try {
        return await window.measure((connected) => attempt(message, connected))
      } catch (error) {
        if (!isPeerFull(error) || clock.now() >= givesUpAt) throw error
      }
      const pause = new Promise<void>((resolve) => clock.after(pauseMs(refused), resolve, true))
      await untilAborted(pause, signal, 'Sending')
    }
  }
}
