import type { PeerEntry, StateEncoder, StreamRequest } from '../../core/index.ts'
import { channels } from '../../diagnostics.ts'
import { MemberlistError, overloaded } from '../../errors.ts'
import { LONGEST_TIMEOUT_MS, limits } from '../../limits.ts'
import { onAbort } from '../../on-abort.ts'
import { endpointText } from '../../transport/address.ts'
import { abortedError } from '../../transport/errors.ts'
import type { Endpoint, StreamConnection } from '../../transport/transport.ts'
import { writeErr } from '../../wire/err.ts'
import { ACK, PING, PUSH_PULL, USER } from '../../wire/message-type.ts'
import { EMPTY, ownBuffer } from '../../wire/span.ts'
import type { StreamMessage } from '../../wire/stream.ts'
import { refusals, StreamRejection } from '../../wire/stream-refusal.ts'
import { bytesFromText } from '../../wire/text.ts'
import { decodeTunnelled, encodeReceipt, encodeTunnelled, isReceipt } from '../../wire/tunnel.ts'
import { isWatch } from '../../wire/watch.ts'
import { Writer } from '../../wire/writer.ts'
import type { OwnAddress } from '../join/own-address.ts'
import type { Tunnel } from '../messaging/tunnel.ts'
import type { Parts } from '../setup/parts.ts'
import { StreamCounters } from '../statistics.ts'
import { answerRefused, brokenOff, checkReply, readMessage, writeMessage } from './framing.ts'
import { type Hold, ReadPacer } from './read-pacer.ts'
import { StateTransfer } from './state-transfer.ts'
import { type LimitedStream, type Shortage, StreamLimiter, shortageText } from './stream-limiter.ts'
import { type Attempt, UserStreams } from './user-streams.ts'
import type { WatchConnections } from './watch-connections.ts'

/** The timeout for sending a peer the reason why we are closing its stream. */
const REFUSAL_TIMEOUT_MS = 1_000
/** The timeout for a packet that is sent over TCP. It allows for one retransmitted SYN. */
const PACKET_TIMEOUT_MS = 2_000
const MAX_OTHER_LABELS = 4
/**
 * What an open stream counts for in the queue of callbacks, so that at most 256 wait there. Go sends
 * without waiting for us, and its bursts would otherwise use up our file descriptors.
 */
const SOCKET_BYTES = 64 * 1024

type PushPullKind = 'join' | 'periodic' | 'members-only'
type PingRequest = Extract<StreamRequest, { readonly kind: 'ping' }>

/**
 * Handles incoming and outgoing streams (Go: `handleConn`, `sendAndReceiveState`,
 * `sendPingAndWaitForAck`, `SendReliable`). Each stream carries one request and at most one reply,
 * normally within `tcpTimeoutMs`. Pings, crash watches and queued messages have their own
 * deadlines.
 */
export class Exchanges {
  readonly counters = new StreamCounters()
  /** The first `MAX_OTHER_LABELS` foreign labels seen on incoming streams, for `findMismatch`. */
  readonly otherLabels: Uint8Array[] = []
  private readonly parts: Parts
  private readonly stateTransfer: StateTransfer
  private readonly tunnel: Tunnel
  private readonly ownAddress: OwnAddress
  private readonly watches: WatchConnections
  private readonly limiter: StreamLimiter
  /** The number of incoming push/pulls in progress, at most `limits.concurrentPushPulls`. */
  private serving = 0
  readonly userStreams: UserStreams
  private readonly pacer: ReadPacer

  constructor(parts: Parts, tunnel: Tunnel, ownAddress: OwnAddress, watches: WatchConnections) {
    this.watches = watches
    this.tunnel = tunnel
    this.ownAddress = ownAddress
    this.parts = parts
    this.stateTransfer = new StateTransfer(parts, this.counters)
    this.userStreams = new UserStreams(parts)
    this.limiter = new StreamLimiter(
      parts.prepared.settings.maxStreams,
      () => this.parts.clock.now(),
      (limited, why) => void this.evicted(limited, why),
      (host) => parts.snapshots.hasPeerAt(host),
    )
    this.pacer = new ReadPacer(parts, this.limiter)
  }

  /** Reads a peer's request, replies, and closes the stream. Never rejects. */
  async serve(stream: StreamConnection): Promise<void> {
    const { host, port } = stream.remote
    this.counters.accepted++
    const limited = this.limiter.add(stream, true)
    const { activity } = this.parts.unfinished
    activity.running++
    let mayBeUserMessage = true
    try {
      stream.deadline(this.settings.tcpTimeoutMs)
      const message = await this.read(limited, 'request')
      mayBeUserMessage = message.type === USER
      if (!mayBeUserMessage) activity.running--
      limited.isTrusted = true
      await this.answer(limited, message)
      if (mayBeUserMessage) activity.finished++
      this.limiter.remove(limited)
      await stream.close()
    } catch (error) {
      this.counters.failed++
      if (limited.isEvicted) return
      if (error instanceof StreamRejection) {
        if (error.otherLabel !== undefined) this.rememberLabel(error.otherLabel)
        this.parts.warnings.rejectedStream(error, host, port)
        if (error.reason === 'unknown-type') this.parts.warnings.foreignStream(host, port)
        await this.sendRefusal(stream, error.reply)
      }
      stream.destroy()
    } finally {
      this.limiter.remove(limited)
      if (mayBeUserMessage) activity.running--
    }
  }

  /**
   * Runs a push/pull with a peer, and resolves when the peer's state is merged. The result is false
   * if the peer turned out to be this member.
   * @throws MemberlistError ERR_UNREACHABLE, ERR_TIMEOUT, ERR_PROTOCOL, ERR_ABORTED, ERR_DELEGATE,
   * ERR_OVERLOAD, ERR_TOO_LARGE, ERR_CLOSED
   */
  async pushPull(to: Endpoint, kind: PushPullKind, signal?: AbortSignal): Promise<boolean> {
    const join = kind === 'join'
    const startedAt = this.parts.clock.now()
    let isFromSelf = false
    await this.traced('push-pull', to, async () => {
      const { engine } = this.parts
      // Build our state only after connecting. A join may dial hundreds of addresses that never
      // answer, and building the state for each would be wasted work.
      const first = await this.overStream(to, signal, async (limited) => {
        const userState = kind === 'members-only' ? undefined : await this.stateTransfer.local(join)
        const exchange = engine.beginPushPull(join, userState)
        return { exchange, answer: await this.exchangeStates(limited, to, exchange.request) }
      })
      const { exchange } = first
      let answer: StreamMessage | undefined = first.answer
      while (answer !== undefined) {
        const { bytes, start, end } = answer
        const merge = engine.beginMerge(bytes, start, end, to.host)
        exchange.listen(merge)
        await this.stateTransfer.apply(merge, end - start, to, join)
        isFromSelf = merge.isFromSelf
        const next = exchange.followUp(merge)
        answer = next && (await this.askForState(to, next, signal))
      }
      const now = this.parts.clock.now()
      if (!this.parts.isClosed) exchange.ended(now, to, now - startedAt)
    })
    this.counters.pushPulls++
    this.counters.pushPullMs += this.parts.clock.now() - startedAt
    if (join && !isFromSelf) this.ownAddress.verify(to)
    return !isFromSelf
  }

  /**
   * Fetches a peer's member list, without merging it and without sending ours.
   * @throws MemberlistError the errors of `pushPull`
   */
  membersAt(to: Endpoint, signal: AbortSignal): Promise<PeerEntry[]> {
    return this.traced('push-pull', to, async () => {
      const { engine } = this.parts
      const { bytes, start, end } = await this.askForState(to, engine.beginEmptyState(), signal)
      const merge = engine.beginMerge(bytes, start, end, to.host)
      await this.stateTransfer.verify(merge, to)
      return merge.peers()
    })
  }

  /**
   * Sends an encoded ping over TCP, and resolves with whether it was acknowledged. Never rejects.
   */
  ping(to: Endpoint, message: Uint8Array, timeoutMs?: number): Promise<boolean> {
    const talk = async (limited: LimitedStream): Promise<boolean> => {
      checkReply(await this.requestReply(limited, message), ACK, endpointText(to.host, to.port))
      return true
    }
    const asked = this.traced('ping', to, () => this.overStream(to, undefined, talk, timeoutMs))
    return asked.catch(() => false)
  }

  /**
   * Sends a probe's fallback ping over TCP, and passes the outcome to the engine. Never rejects.
   */
  async fallbackPing({ probe, message, timeoutMs }: PingRequest): Promise<void> {
    const { record } = probe
    const answered = await this.ping(record, message, timeoutMs)
    if (this.parts.isClosed) return
    this.parts.engine.streamPingAnswered(this.parts.clock.now(), probe, answered)
    if (!answered) return
    this.tunnel.open(record)
    this.ownAddress.verify(record)
  }

  /**
   * Tunnels a packet over a TCP stream. Resolves with false if the peer replies with a plain ack,
   * which means that it ignored the packet.
   */
  sendPacket(to: Endpoint, packet: Uint8Array): Promise<boolean> {
    const { name, port } = this.parts.engine.self.record
    const message = encodeTunnelled({ packet, sourceNode: name.bytes, sourcePort: port })
    const talk = async (limited: LimitedStream): Promise<boolean> => {
      const answer = await this.requestReply(limited, message)
      checkReply(answer, ACK, to.host)
      return isReceipt(answer)
    }
    return this.overStream(to, undefined, talk, PACKET_TIMEOUT_MS)
  }

  /**
   * Sends a user message. Resolves when the peer closes the stream, which it does after reading.
   */
  sendUserMessage(to: Endpoint, payload: Uint8Array, signal?: AbortSignal): Promise<void> {
    const attempt: Attempt = (message, timer, connected) =>
      this.traced('user', to, () =>
        this.overStream(to, signal, async (limited) => {
          connected(limited.stream)
          const refusal = await this.sendRequest(limited, message, timer.writing)
          if (refusal) checkReply(refusal, USER, endpointText(to.host, to.port))
          else timer.confirmed()
        }),
      )
    return this.userStreams.send(to, payload, attempt, signal)
  }

  private get settings() {
    return this.parts.prepared.settings
  }

  private rememberLabel(label: Uint8Array): void {
    const isKnown = this.otherLabels.some((each) => Buffer.compare(each, label) === 0)
    if (!isKnown && this.otherLabels.length < MAX_OTHER_LABELS) this.otherLabels.push(label)
  }

  /** Opens a stream, runs `talk` on it and closes it. The signal aborts any part of that. */
  private async overStream<Result>(
    to: Endpoint,
    signal: AbortSignal | undefined,
    talk: (limited: LimitedStream) => Promise<Result>,
    timeoutMs = this.settings.tcpTimeoutMs,
  ): Promise<Result> {
    this.counters.opened++
    const stream = await this.parts.transport.dial(to, { timeoutMs, signal })
    const aborted = (): void => stream.destroy()
    const unwatch = onAbort(signal, aborted)
    if (signal?.aborted) aborted()
    const limited = this.limiter.add(stream, false)
    try {
      stream.deadline(timeoutMs)
      const result = await talk(limited)
      await stream.close()
      return result
    } catch (error) {
      stream.destroy()
      if (signal?.aborted) throw abortedError(signal, `The exchange with ${to.host}`)
      if (limited.isEvicted) throw overloaded('Too many large streams')
      throw this.explain(error, to)
    } finally {
      this.limiter.remove(limited)
      unwatch()
    }
  }

  private async requestReply(limited: LimitedStream, message: Uint8Array): Promise<StreamMessage> {
    const answer = await this.sendRequest(limited, message)
    if (answer === undefined) throw new StreamRejection('empty', undefined)
    return answer
  }

  /**
   * Sends a request, and resolves with the reply, if there is one. It reads even after a failed
   * write, because a peer that refuses us may send its reason while we are still writing.
   */
  private async sendRequest(
    limited: LimitedStream,
    message: Uint8Array,
    writing?: () => void,
  ): Promise<StreamMessage | undefined> {
    let broken: unknown
    await this.write(limited.stream, message, 'request', writing).catch((error: unknown) => {
      // An oversized message was not sent at all, so no reply will come.
      if (error instanceof MemberlistError && error.code === 'ERR_TOO_LARGE') throw error
      broken = error
    })
    try {
      const first = await limited.stream.read()
      if (first === undefined && broken === undefined) return undefined
      return await this.read(limited, 'reply', first)
    } catch (error) {
      throw broken ?? error
    }
  }

  private async write(
    stream: StreamConnection,
    message: Uint8Array,
    role: 'request' | 'reply',
    writing?: () => void,
  ): Promise<void> {
    const { clock, prepared } = this.parts
    const bytes = await writeMessage(clock, stream, message, prepared.security, role, writing)
    this.counters.bytesSent += bytes
  }

  private read(
    limited: LimitedStream,
    role: 'request' | 'reply',
    first?: Uint8Array,
  ): Promise<StreamMessage> {
    const { security } = this.parts.prepared
    const received = (bytes: number): void => {
      this.counters.bytesReceived += bytes
    }
    const read = (hold: Hold): Promise<StreamMessage> =>
      readMessage(this.parts.clock, limited.stream, security, role, received, hold, first)
    if (role === 'request') return this.pacer.request(limited, read)
    return read((bytes) => this.pacer.hold(limited, bytes))
  }

  /** Closes a stream that the limiter has evicted, after sending the peer an overload error. */
  private async evicted({ stream }: LimitedStream, why: Shortage): Promise<void> {
    const { host, port } = stream.remote
    this.parts.warnings.warn('overload', shortageText(why, this.settings.maxStreams), host, port)
    this.parts.warnings.rejected('overload', host, port)
    stream.deadline(REFUSAL_TIMEOUT_MS)
    await this.sendRefusal(stream, refusals.overloaded)
    stream.destroy()
  }

  private async answer(limited: LimitedStream, message: StreamMessage): Promise<void> {
    const { stream } = limited
    const { remote } = stream
    const { bytes, start, end } = message
    if (message.type === USER) {
      if (end === start) return
      const { engine, clock, unfinished } = this.parts
      const { isFree } = unfinished.callbacks
      const payload = ownBuffer(bytes.subarray(start, end))
      engine.userMessage(clock.now(), payload, remote.host, remote.port, message.sender)
      if (isFree) return
      // Closing the stream confirms the message, which must not happen before the listeners run.
      // That delay is our own, so it does not count against the stream's deadline.
      stream.deadline(LONGEST_TIMEOUT_MS)
      // The queue limits the waiting streams. An eviction would make the sender repeat the message.
      this.limiter.remove(limited)
      await unfinished.callbacks.passed(SOCKET_BYTES)
      stream.deadline(this.settings.tcpTimeoutMs)
      return
    }
    if (message.type === PING) {
      const ack = this.answerPing(message, remote)
      if (ack === undefined) return
      if (this.parts.engine.takesWatches && isWatch(message)) {
        this.limiter.remove(limited)
        await this.watches.hold(stream)
      } else await this.write(stream, ack, 'reply')
      return
    }
    if (message.type !== PUSH_PULL) throw new StreamRejection('unknown-type', undefined)
    await this.answerPushPull(limited, message)
  }

  private answerPing(ping: StreamMessage, remote: Endpoint): Uint8Array | undefined {
    const { engine, transport, isClosed } = this.parts
    if (isClosed) return undefined
    const tunnelled = decodeTunnelled(ping, transport.maxPacketBytes)
    const isTaken = tunnelled !== undefined && this.tunnel.tunnelledArrived(tunnelled, remote.host)
    return isTaken ? encodeReceipt() : engine.answerStreamPing(ping, remote)
  }

  /** As in Go, the reply is sent before the peer's state is merged. */
  private async answerPushPull(limited: LimitedStream, message: StreamMessage): Promise<void> {
    const { remote } = limited.stream
    if (this.serving >= limits.concurrentPushPulls) {
      throw new StreamRejection('overload', refusals.overloaded)
    }
    this.serving++
    try {
      await this.ownAddress.choose([remote.host])
      const { engine } = this.parts
      const { bytes, start, end } = message
      const merge = engine.beginMerge(bytes, start, end, remote.host)
      const userState = merge.isMembersOnly ? EMPTY : await this.stateTransfer.local(merge.join)
      const state = await this.stateTransfer.encode(engine.beginAnswer(merge, userState))
      await this.write(limited.stream, state, 'reply')
      limited.isAnswered = true
      await this.stateTransfer.apply(merge, end - start, remote)
    } catch (error) {
      // If we refused to merge the peer's state, only warn. Our reply was already sent, so the
      // stream can close normally.
      if (!isRefusedMerge(error)) throw error
      this.parts.warnings.warn('exchange-failed', error.message, remote.host, remote.port)
    } finally {
      this.serving--
    }
  }

  private askForState(
    to: Endpoint,
    ours: StateEncoder,
    signal: AbortSignal | undefined,
  ): Promise<StreamMessage> {
    return this.overStream(to, signal, (limited) => this.exchangeStates(limited, to, ours))
  }

  private async exchangeStates(
    limited: LimitedStream,
    to: Endpoint,
    ours: StateEncoder,
  ): Promise<StreamMessage> {
    const answer = await this.requestReply(limited, await this.stateTransfer.encode(ours))
    checkReply(answer, PUSH_PULL, endpointText(to.host, to.port))
    return answer
  }

  private async sendRefusal(stream: StreamConnection, reply: string | undefined): Promise<void> {
    if (reply === undefined) return
    try {
      const writer = new Writer(64)
      writeErr(writer, bytesFromText(reply))
      await this.write(stream, writer.take(), 'reply')
      await stream.close()
    } catch {
      // The refusal is best effort: the peer may have closed the stream or stopped reading.
    }
  }

  private explain(error: unknown, to: Endpoint): unknown {
    const peer = endpointText(to.host, to.port)
    if (error instanceof StreamRejection) {
      this.parts.warnings.rejectedStream(error, to.host, to.port)
      return answerRefused(error.reason, peer)
    }
    const isBroken = error instanceof MemberlistError && error.code === 'ERR_UNREACHABLE'
    return isBroken ? brokenOff(error, peer) : error
  }

  private async traced<Result>(
    kind: 'push-pull' | 'ping' | 'user',
    to: Endpoint,
    run: () => Promise<Result>,
  ): Promise<Result> {
    const startedAt = this.parts.clock.now()
    const publish = (error?: unknown): void => {
      if (!channels.exchange.hasSubscribers) return
      const { host, port } = to
      const durationMs = this.parts.clock.now() - startedAt
      const member = this.parts.prepared.name
      channels.exchange.publish({ member, kind, role: 'request', host, port, durationMs, error })
    }
    try {
      const result = await run()
      publish()
      return result
    } catch (error) {
      this.counters.failed++
      publish(error)
      throw error
    }
  }
}

function isRefusedMerge(error: unknown): error is MemberlistError {
  if (!(error instanceof MemberlistError)) return false
  return error.code === 'ERR_PROTOCOL' || error.code === 'ERR_DELEGATE'
}
