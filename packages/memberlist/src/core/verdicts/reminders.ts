import { writeDead } from '../../wire/accusation.ts'
import type { Span } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import { beginPacket, send } from '../packets/sender.ts'
import type { NodeRecord } from '../table/registry.ts'
import { accuse } from './suspect.ts'

/**
 * Tells a member that we suspect it, or have declared it failed, as soon as it shows a sign of life.
 * A member that was cut off has missed the gossip about itself, so it does not know that it has to
 * refute. In Go it learns that only from a push/pull.
 *
 * A member gets at most one reminder in each probe timeout. Otherwise two members that accuse each
 * other would keep answering each other's reminders.
 */
export class Reminders {
  private readonly core: Core
  private readonly sentAt = new WeakMap<NodeRecord, number>()

  constructor(core: Core) {
    this.core = core
  }

  /** Handles a ping or an accusation of us, from the member with this name. */
  heardFrom(name: Span): void {
    const { core } = this
    if (!core.rules.beyondGo) return
    const slot = core.members.find(name.bytes, name.start, name.end)
    const suspicion = core.suspicions.get(slot)
    const accused = suspicion ?? core.sync.failedMember(name)
    if (accused === undefined) return
    const { record, incarnation } = accused
    const sentAt = this.sentAt.get(record) ?? Number.NEGATIVE_INFINITY
    if (core.now < sentAt + core.settings.probeTimeoutMs) return
    this.sentAt.set(record, core.now)
    if (suspicion !== undefined) accuse(core, suspicion)
    else {
      writeDead(beginPacket(core), incarnation, record.name.bytes, core.selfRecord.name.bytes)
      send(core, record, false)
    }
  }
}
