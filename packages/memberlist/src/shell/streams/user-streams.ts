import { backoff } from '../../backoff.ts'
import { overloaded, tooLargeForStream } from '../../errors.ts'
import { limits } from '../../limits.ts'
import { endpointText } from '../../transport/address.ts'
import { timeoutError, untilAborted } from '../../transport/errors.ts'
import type { Endpoint, StreamConnection } from '../../transport/transport.ts'
import { encodeUserStream } from '../../wire/user.ts'
import type { Parts } from '../setup/parts.ts'
import type { ByteWindow, TransitTimer } from './byte-window.ts'
import { isPeerFull } from './framing.ts'
import { OpenStreams } from './open-streams.ts'
import { PeerQueues } from './peer-queues.ts'
import { SendWindow } from './send-window.ts'

const pauseMs = backoff(20, 500)
const MAX_IDLE_LINES = 1_024

/** Sends one message on a new stream, and resolves when the peer has read it. */
export type Attempt = (
  message: Uint8Array,
  timer: TransitTimer,
  connected: (stream: StreamConnection) => void,
) => Promise<void>

interface Peer {
  readonly window: SendWindow
  readonly streams: OpenStreams
}

/**
 * Sends the application's messages over streams. Unlike Go's memberlist, it sends no faster than
 * each peer reads.
 *
 * A message may have to wait for earlier ones, in our queue or on an open stream. Its timeout
 * (`tcpTimeoutMs`) restarts when the peer finishes an earlier message. So a slow peer causes no
 * timeouts while it keeps finishing messages. Later messages do not restart the timeout, so they
 * cannot keep a stuck stream open.
 */
export class UserStreams {
  private readonly parts: Parts
  private readonly queues: PeerQueues
  /** The peers that have unfinished messages, by address. */
  private readonly peers = new Map<string, Peer>()
  /**
   * The byte windows of the peers whose messages have all finished, oldest first. Without them,
   * every burst to a distant peer would spend two round trips on measuring the line again.
   */
  private readonly idleLines = new Map<string, ByteWindow>()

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
    const { clock, prepared } = this.parts
    const { nameBytes, settings } = prepared
    const address = endpointText(to.host, to.port)
    const peer = this.peers.get(address) ?? {
      window: new SendWindow(clock, settings.tcpTimeoutMs, this.idleLines.get(address)),
      streams: new OpenStreams(clock, settings.tcpTimeoutMs),
    }
    const unfinished = this.queues.sizeOf(address)
    // Keep a burst to one peer from crowding out messages to other peers. The queue's capacity is
    // shared, and each peer may use only half of the capacity that the other peers leave free.
    const isRefused = unfinished >= 2 * limits.userStreams - this.queues.size
    peer.window.offered(unfinished, isRefused)
    if (isRefused) throw overloaded(`${this.queues.size} reliable messages`)
    this.peers.set(address, peer)
    this.idleLines.delete(address)
    const queued = this.queues.add(address, (open) => peer.window.widthFor(length, open), length)
    const sent = untilAborted(queued.turn, signal, `Sending to ${address}`).then((isTurn) => {
      if (!isTurn) throw timeoutError(to, settings.tcpTimeoutMs)
      return this.deliver(encodeUserStream(payload, nameBytes), peer, attempt, signal)
    })
    let hasArrived = false
    try {
      await sent
      hasArrived = true
    } finally {
      queued.end(hasArrived)
      if (this.queues.sizeOf(address) === 0) this.becameIdle(address, peer.window.line)
    }
  }

  private becameIdle(address: string, line: ByteWindow): void {
    this.peers.delete(address)
    line.restart()
    this.idleLines.set(address, line)
    if (this.idleLines.size <= MAX_IDLE_LINES) return
    const [oldest] = this.idleLines.keys()
    this.idleLines.delete(oldest)
  }

  /**
   * Sends a message, and retries for up to `tcpTimeoutMs` while the peer refuses it as overloaded.
   * Other failures are not retried, because the peer may have received the message.
   */
  private async deliver(
    message: Uint8Array,
    { window, streams }: Peer,
    attempt: Attempt,
    signal?: AbortSignal,
  ): Promise<void> {
    const { clock, prepared } = this.parts
    const givesUpAt = clock.now() + prepared.settings.tcpTimeoutMs
    for (let refused = 0; ; refused++) {
      try {
        return await window.measure((dialled) =>
          streams.track((opened) =>
            attempt(message, window.line.timerFor(message.length), (stream) => {
              dialled()
              opened(stream)
            }),
          ),
        )
      } catch (error) {
        if (!isPeerFull(error) || clock.now() >= givesUpAt) throw error
      }
      const pause = new Promise<void>((resolve) => clock.after(pauseMs(refused), resolve, true))
      await untilAborted(pause, signal, 'Sending')
    }
  }
}
