import { limits } from '../../limits.ts'
import { AccusationView, decodeAccusation } from '../../wire/accusation.ts'
import { AckView, decodeAck } from '../../wire/ack.ts'
import { AliveView, decodeAlive } from '../../wire/alive.ts'
import { MessageCursor } from '../../wire/message-cursor.ts'
import {
  ACK,
  ALIVE,
  DEAD,
  INDIRECT_PING,
  NACK,
  PING,
  SUSPECT,
  USER,
} from '../../wire/message-type.ts'
import { PacketOpener } from '../../wire/packet-opener.ts'
import { decodePing, PingView } from '../../wire/ping.ts'
import { Reader } from '../../wire/reader.ts'
import { ownBuffer } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import type { PingResponder } from '../probe/ping-responder.ts'
import type { AliveMessages } from '../verdicts/alive.ts'
import { receiveDead } from '../verdicts/dead-messages.ts'
import { Reminders } from '../verdicts/reminders.ts'
import { suspectMember } from '../verdicts/suspect.ts'
import type { Address } from './source.ts'

/**
 * Handles incoming packets (Go: `ingestPacket`, `handleCommand`). It unwraps the packet, decodes
 * the messages one by one, and passes each to its handler. An invalid message is counted, with the
 * reason, and the rest of the packet is still processed.
 *
 * Go first puts alive, suspect, dead and user messages into a queue. Here one thread handles all
 * messages in order of arrival, so the socket's receive buffer serves as that queue.
 */
export class Receiver {
  private readonly core: Core
  private readonly alive: AliveMessages
  private readonly pingResponder: PingResponder
  private readonly reminders: Reminders
  /**
   * Whether the current packet has had the leave of a member that we do not know. Gossip comes after
   * a ping, so a ping that follows such a leave is from that member.
   */
  private isAfterLeave = false

  constructor(core: Core, alive: AliveMessages, pingResponder: PingResponder) {
    this.core = core
    this.alive = alive
    this.pingResponder = pingResponder
    this.reminders = new Reminders(core)
  }

  packet(bytes: Uint8Array, host: string, port: number): void {
    const { core } = this
    core.counters.packetsReceived++
    core.counters.bytesReceived += bytes.length
    source.host = host
    source.port = port
    if (!opener.open(bytes, core.security)) {
      core.reject(opener.failure ?? 'malformed', source)
      return
    }
    const { encrypted } = opener
    this.isAfterLeave = false
    cursor.reset(opener.bytes, opener.start, opener.end)
    while (cursor.next()) {
      if (cursor.failure !== undefined) core.reject(cursor.failure, source)
      else if (cursor.type === USER) {
        userMessage(core, ownBuffer(cursor.bytes.subarray(cursor.start, cursor.end)), source)
      } else {
        reader.reset(cursor.bytes, cursor.start, cursor.end)
        const isRead = this.dispatch(cursor.type, encrypted, cursor.end - cursor.start + 1)
        if (!isRead) core.reject(reader.failure ?? 'unknown-type', source)
      }
    }
  }

  /**
   * Handles one message. Returns false if it cannot be decoded, or its type is invalid in a packet.
   */
  private dispatch(type: number, encrypted: boolean, messageBytes: number): boolean {
    const { core } = this
    switch (type) {
      case PING:
        if (!decodePing(reader, ping)) return false
        this.pingResponder.answer(ping, source, encrypted, messageBytes, this.isAfterLeave)
        this.reminders.heardFrom(ping.sourceNode)
        return true
      case ACK:
        if (!decodeAck(reader, ack)) return false
        if (!core.ackHandlers.ack(ack)) core.reject('unexpected-ack', source)
        return true
      case ALIVE:
        if (!decodeAlive(reader, aliveClaim)) return false
        this.alive.receive(aliveClaim, source)
        return true
      case SUSPECT:
      case DEAD:
        if (!decodeAccusation(reader, accusation)) return false
        this.accused(type === DEAD ? receiveDead : suspectMember)
        return true
      case INDIRECT_PING:
        if (!decodePing(reader, ping)) return false
        this.pingResponder.relay(ping, source, encrypted)
        return true
      case NACK:
        if (!decodeAck(reader, ack)) return false
        if (!core.ackHandlers.nack(ack.sequence)) core.reject('unexpected-ack', source)
        return true
      default:
        return false
    }
  }

  private accused(handle: typeof suspectMember): void {
    const { core } = this
    const { node, from, incarnation } = accusation
    // If the accuser's name is too long, we could not fit the accusation into a packet to gossip
    // it.
    if (from.length > limits.nameBytes) {
      core.reject('bad-member', source)
      return
    }
    const slot = core.members.find(node.bytes, node.start, node.end)
    if (slot === core.self) this.reminders.heardFrom(from)
    if (slot >= 0) handle(core, slot, incarnation, from, source)
    else if (node.equals(from.view())) this.isAfterLeave = true
  }
}

export function userMessage(
  { counters, effects }: Core,
  bytes: Uint8Array,
  { via, host, port }: Address & { readonly via: 'packet' | 'stream' },
  sender?: Uint8Array,
): void {
  counters.userMessages++
  effects.emit({ type: 'message', via, bytes, host, port, sender })
}

// All engines of the process share these decoding objects. That is safe because the core is
// synchronous and not reentrant: each message is fully handled before the next is decoded.
const opener = new PacketOpener()
const reader = new Reader()
const cursor = new MessageCursor()
const ping = new PingView()
const ack = new AckView()
const aliveClaim = new AliveView()
const accusation = new AccusationView()
const source = { host: '', port: 0, via: 'packet' as const }
