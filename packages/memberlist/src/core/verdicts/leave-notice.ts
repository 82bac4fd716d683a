import { writeDead } from '../../wire/accusation.ts'
import type { Core } from '../core.ts'
import { beginPacket, send } from '../packets/sender.ts'
import { AwaitedAck, encodePing } from '../probe/ping.ts'
import type { NodeRecord } from '../table/registry.ts'

/**
 * Sends our leave message straight to a member, with a ping behind it in the same packet. A hearsay
 * member handles the two in order, so its ack proves that it knows of the leave.
 * @returns a function that stops waiting for the ack
 */
export function sendLeaveNotice(core: Core, to: NodeRecord, acked: () => void): () => void {
  const ack = new AwaitedAck(core, acked)
  const { bytes: name } = core.selfRecord.name
  const writer = beginPacket(core)
  // If another running process uses our name, the leave message would apply to that process too.
  if (core.nameHolder === undefined) {
    writeDead(writer, core.members.incarnation(core.self), name, name)
    core.builder.addWritten()
  }
  encodePing(core, writer, ack.sequence, to.name.bytes)
  send(core, to, false)
  return () => ack.end()
}
