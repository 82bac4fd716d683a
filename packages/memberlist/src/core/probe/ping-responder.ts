import { limits } from '../../limits.ts'
import { writeAck, writeNack } from '../../wire/ack.ts'
import { hostFromBytes } from '../../wire/host.ts'
import { decodePing, PingView } from '../../wire/ping.ts'
import { readerOf } from '../../wire/reader.ts'
import type { Span } from '../../wire/span.ts'
import type { StreamMessage } from '../../wire/stream.ts'
import { Writer } from '../../wire/writer.ts'
import type { Core } from '../core.ts'
import { beginPacket, send } from '../packets/sender.ts'
import type { Address } from '../packets/source.ts'
import { NodeRecord } from '../table/registry.ts'
import { LEFT } from '../table/state.ts'
import { AckHandler } from './ack-handlers.ts'
import { encodePing } from './ping.ts'

/**
 * The fraction of the probe timeout after which we send the nack for an indirect ping (Lifeguard,
 * section IV-A). Go waits for the whole timeout. With Go's default settings, the nack then arrives
 * just after the requester has given up, so the requester's health score worsens although the
 * target has really failed.
 */
const NACK_AFTER = 0.8

/**
 * Answers pings, and pings members on behalf of other members (Go: `handlePing`,
 * `handleIndirectPing`).
 *
 * A ping contains the address to reply to. If the ping is unencrypted, and that address is neither
 * its source nor the known address of its sender, our reply is never larger than the ping. An
 * attacker therefore cannot use us to amplify traffic to a forged address.
 */
export class PingResponder {
  relayed = 0
  private readonly core: Core

  constructor(core: Core) {
    this.core = core
  }

  /**
   * Answers a ping that arrived in a packet.
   * @param authentic whether the ping was encrypted
   * @param pingBytes the length of the ping message
   * @param isAfterLeave whether the sender has left, although our table does not show it
   */
  answer(
    ping: PingView,
    from: Address,
    authentic: boolean,
    pingBytes: number,
    isAfterLeave: boolean,
  ): void {
    const { core } = this
    const { namePing, selfRecord } = core
    if (
      ping.sequence === namePing?.sequence &&
      selfRecord.sameAddress(ping.sourceAddress, ping.sourcePort)
    ) {
      namePing.cameBack()
      return
    }
    if (!this.isForUs(ping, from)) return
    const payload = core.hooks.ackPayload?.()
    const to = this.replyAddressOf(ping, from)
    if (to === undefined) return
    const writer = beginPacket(core)
    const start = writer.position
    writeAck(writer, ping.sequence, payload)
    const isTrusted = authentic || isVerified(to, from)
    if (!isTrusted && writer.position - start > pingBytes) {
      writer.position = start
      writeAck(writer, ping.sequence, undefined)
    }
    const hasLeft = core.rules.beyondGo && (isAfterLeave || this.hasLeft(ping.sourceNode))
    // Members that leave together all ping us, and the acks would use up our gossip's transmissions.
    send(core, to, isTrusted && !hasLeft)
    if (!isTrusted || ping.node.length === 0) return
    core.isAccepted = true
    if (!isAfterLeave) core.sync.pingedBy(to, ping.sourceNode)
  }

  /**
   * Returns the encoded ack for a TCP ping, or undefined if we must not reply. `message` is the
   * ping without its type byte.
   */
  answerStream(message: Omit<StreamMessage, 'type'>, from: Address): Uint8Array | undefined {
    const reader = readerOf(message)
    const ping = new PingView()
    if (!decodePing(reader, ping)) {
      this.core.reject(reader.failure ?? 'malformed', from)
      return undefined
    }
    if (!this.isForUs(ping, from)) return undefined
    const writer = new Writer(32)
    writeAck(writer, ping.sequence, undefined)
    return writer.take()
  }

  relay(request: PingView, source: Address, authentic: boolean): void {
    const { core } = this
    const from = { ...source }
    if (request.port === 0 || core.settings.protocolVersion < 2) request.port = core.bindPort
    const host = hostFromBytes(request.target.bytes, request.target.start, request.target.end)
    if (host === '') {
      core.reject('bad-member', from)
      return
    }
    if (this.relayed >= limits.relayedPings) {
      core.reject('overload', from)
      return
    }
    const requester = this.replyAddressOf(request, from) ?? from
    const ping = new RelayedPing(
      core,
      this,
      request,
      requester,
      authentic || isVerified(requester, from),
    )
    encodePing(core, beginPacket(core), ping.sequence, request.node.view())
    const member = this.memberAt(request.target, request.port, request.node)
    send(core, member ?? { host, port: request.port }, member !== undefined)
    const share = core.rules.beyondGo ? NACK_AFTER : 1
    const timeoutMs = Math.floor(core.settings.probeTimeoutMs * share)
    core.effects.setTimer({ kind: 'relay-timeout', task: ping }, timeoutMs)
  }

  private isForUs({ node }: PingView, from: Address): boolean {
    const isForUs = node.length === 0 || this.core.isOurName(node)
    if (!isForUs) this.core.reject('wrong-name', from)
    return isForUs
  }

  private hasLeft(name: Span): boolean {
    const { members } = this.core
    const slot = members.find(name.bytes, name.start, name.end)
    return slot >= 0 && members.state(slot) === LEFT
  }

  /** Returns the address to reply to, or undefined if the ping contains an invalid address. */
  private replyAddressOf(
    { sourceAddress, sourcePort, sourceNode }: PingView,
    from: Address,
  ): Address | undefined {
    if (sourceAddress.length === 0 || sourcePort === 0) return from
    const member = this.memberAt(sourceAddress, sourcePort, sourceNode)
    if (member !== undefined) return member
    const host = hostFromBytes(sourceAddress.bytes, sourceAddress.start, sourceAddress.end)
    return host === '' ? undefined : { host, port: sourcePort }
  }

  /** Returns the member with this name, if our table lists it at exactly this address. */
  private memberAt(address: Span, port: number, name: Span): NodeRecord | undefined {
    const { members } = this.core
    const slot = members.find(name.bytes, name.start, name.end)
    if (slot < 0) return undefined
    const record = members.record(slot)
    return record.sameAddress(address, port) ? record : undefined
  }
}

class RelayedPing extends AckHandler {
  private readonly core: Core
  private readonly responder: PingResponder
  private readonly requestSequence: number
  private readonly wantsNack: boolean
  private readonly requester: Address
  private readonly isVerified: boolean
  private isLate = false

  constructor(
    core: Core,
    responder: PingResponder,
    request: PingView,
    requester: Address,
    isVerified: boolean,
  ) {
    super(core.ackHandlers)
    this.core = core
    this.responder = responder
    this.requestSequence = request.sequence
    this.wantsNack = request.nack
    this.requester = requester
    this.isVerified = isVerified
    responder.relayed++
  }

  acked(): void {
    writeAck(beginPacket(this.core), this.requestSequence, undefined)
    this.reply()
  }

  /**
   * Sends a nack, if one was requested, when the target's ack is overdue. We still forward the ack
   * if it arrives within one more probe interval.
   */
  timedOut(): void {
    if (this.isLate) {
      this.end()
      return
    }
    this.isLate = true
    const { core } = this
    if (this.wantsNack) {
      writeNack(beginPacket(core), this.requestSequence)
      this.reply()
    }
    core.effects.setTimer({ kind: 'relay-end', task: this }, core.settings.probeIntervalMs)
  }

  override end(): void {
    super.end()
    this.responder.relayed--
  }

  private reply(): void {
    send(this.core, this.requester, this.isVerified)
  }
}

/**
 * Whether the reply address is trustworthy, because it belongs to a known member or is the ping's
 * source address.
 */
function isVerified(requester: Address, from: Address): boolean {
  return (
    requester instanceof NodeRecord ||
    (requester.host === from.host && requester.port === from.port)
  )
}
