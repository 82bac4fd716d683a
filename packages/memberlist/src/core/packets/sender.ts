import { COMPOUND_OVERHEAD, PART_OVERHEAD } from '../../wire/compound.ts'
import type { Writer } from '../../wire/writer.ts'
import type { Core } from '../core.ts'
import { isCongested } from '../gossip/congestion.ts'
import type { NodeRecord } from '../table/registry.ts'
import type { Address } from './source.ts'

/** The lowest protocol version whose members understand checksums. */
export const CHECKSUM_VERSION = 5

// Every outgoing packet is built here. Most packets carry gossip: besides the rounds of `Gossip`,
// pings, acks and nacks are filled up with queued messages (Go: `sendMsg`). `addGossip` selects
// those messages. A packet, including its label and encryption, never exceeds `udpBufferSize`.

/** Begins a packet, and returns the writer for its first message. `send` or `flush` sends it. */
export function beginPacket(core: Core): Writer {
  const { builder, settings } = core
  builder.begin(settings.udpBufferSize)
  return builder.writer
}

/**
 * Sends the message that the caller wrote after `beginPacket`, by default with piggybacked gossip.
 * Returns false if sending fails at once.
 */
export function send(core: Core, to: Address, withGossip = true): boolean {
  if (!core.builder.addWritten()) {
    // The message does not fit into a packet. This can happen if a peer asks us to ping an overlong
    // name. The members in our own table never have such names.
    core.counters.sendFailures++
    return false
  }
  if (withGossip) addGossip(core, true)
  return flush(core, to, false)
}

/**
 * Sends a packet of queued gossip. Returns false if there was nothing to send, or sending failed.
 * @param aboutMembers whether to include membership messages, or only user messages
 */
export function sendGossip(core: Core, to: NodeRecord, aboutMembers: boolean): boolean {
  beginPacket(core)
  addGossip(core, aboutMembers)
  if (core.builder.count > 0) return flush(core, to, to.protocolMax >= CHECKSUM_VERSION)
  // Drop messages that do not fit into an empty packet, since they never will. This happens if the
  // packet size is small, or if encryption was turned on after they were queued.
  core.membership.shedLongerThan(core.builder.room)
  core.userMessages.shedLongerThan(core.builder.room)
  return false
}

export function flush(core: Core, { host, port }: Address, checksum: boolean): boolean {
  const { counters, builder, effects } = core
  const packet = builder.finish(checksum)
  counters.packetsSent++
  counters.bytesSent += packet.length
  const { finishedCount, finishedType } = builder
  if (effects.sendPacket(packet, host, port, finishedCount, finishedType)) return true
  counters.sendFailures++
  return false
}

/** Fills the packet with queued messages. Membership messages go first, as in Go. */
function addGossip(core: Core, aboutMembers: boolean): void {
  if (!core.hasNews) return
  const { builder, transmitLimit, membership, userMessages } = core
  if (aboutMembers) membership.fill(builder, transmitLimit, keptForUser(core), isCongested(core))
  userMessages.fill(builder, transmitLimit, 0)
}

/**
 * Returns how many bytes of the packet to reserve for user messages. While any are queued, they get
 * `userMessageShare` percent, so that a flood of membership changes cannot hold them up. If the
 * longest user message exceeds that share, we add up the shares of successive packets. Once the sum
 * reaches the message's length, one packet reserves room for the whole message.
 */
function keptForUser(core: Core): number {
  const { builder, settings, userMessages } = core
  if (userMessages.length === 0) return 0
  const share = Math.floor((builder.room * settings.userMessageShare) / 100)
  const needed = userMessages.longest + COMPOUND_OVERHEAD + 2 * PART_OVERHEAD
  if (needed <= share) return share
  core.savedUserBytes += share
  if (core.savedUserBytes < needed) return share
  core.savedUserBytes = 0
  return share + needed
}
