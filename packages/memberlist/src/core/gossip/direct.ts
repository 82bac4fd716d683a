import { limits } from '../../limits.ts'
import { writeDead } from '../../wire/accusation.ts'
import { writeAlive } from '../../wire/alive.ts'
import type { Core } from '../core.ts'
import { beginPacket, CHECKSUM_VERSION, flush, send } from '../packets/sender.ts'
import { encodePing } from '../probe/ping.ts'
import type { NodeRecord } from '../table/registry.ts'

// Gossip takes several rounds, and can miss a member. These functions send a member's state straight
// to the members that need it. They use the ordinary alive and dead messages, which Go understands.

/** The other members that are alive or suspected, or a random `limits.toldDirectly` of them. */
export function pickRecipients({ members, isLivePeer }: Core): NodeRecord[] {
  const slots: number[] = []
  members.pick('gossip-target', limits.toldDirectly, slots, isLivePeer)
  return slots.map((slot) => members.record(slot))
}

/** Sends each recipient one packet with the state of the member in `slot`. */
export function sendState(core: Core, slot: number, recipients: readonly NodeRecord[]): void {
  for (const to of recipients) {
    beginPacket(core)
    if (addState(core, slot)) flush(core, to, to.protocolMax >= CHECKSUM_VERSION)
  }
}

/**
 * Sends the state of the member in `slot`, with a ping behind it in the same packet. A hearsay
 * member handles the two in order, so its ack proves that it has the state.
 */
export function sendStateAndPing(core: Core, slot: number, to: NodeRecord, sequence: number): void {
  const writer = beginPacket(core)
  addState(core, slot)
  encodePing(core, writer, sequence, to.name.bytes)
  send(core, to, false)
}

/**
 * Sends our leave, and a ping if `sequence` is given. Our queued membership messages fill the rest
 * of the packet, because we may be gone before the next round of gossip. For example, only a seed
 * knows of the members that have just joined it.
 */
export function sendLastNews(core: Core, to: NodeRecord, sequence?: number): void {
  const { builder, membership, self, selfRecord } = core
  const writer = beginPacket(core)
  addState(core, self)
  if (sequence !== undefined) {
    encodePing(core, writer, sequence, to.name.bytes)
    builder.addWritten()
  }
  membership.copyTo(builder, selfRecord.name)
  flush(core, to, to.protocolMax >= CHECKSUM_VERSION)
}

/** Adds an alive or dead message to the packet, and returns whether it did. */
function addState({ members, builder, self, selfRecord, nameHolder }: Core, slot: number): boolean {
  // If another running process uses our name, a message about us would apply to that process too.
  if (slot === self && nameHolder !== undefined) return false
  const { name, address, port, meta, versionsOnWire } = members.record(slot)
  const incarnation = members.incarnation(slot)
  if (members.isGone(slot)) {
    // We are always the accuser. A dead message in which we accuse ourselves is our leave.
    writeDead(builder.writer, incarnation, name.bytes, selfRecord.name.bytes)
  } else writeAlive(builder.writer, incarnation, name.bytes, address, port, meta, versionsOnWire)
  return builder.addWritten()
}
