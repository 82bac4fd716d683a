import type { Span } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import { sendState } from '../gossip/direct.ts'
import type { NodeRecord } from '../table/registry.ts'
import { accuse } from './suspect.ts'

/**
 * Tells a member that we suspect it, or have declared it failed, as soon as it shows a sign of life.
 * A member that was cut off has missed the gossip about itself, so it does not know that it has to
 * refute. In Go it learns that only from a push/pull.
 *
 * - A failed member gets reminders only for as long as it gets gossip. After that, it has to come back
 *   through a push/pull, which the application's `merge` delegate can refuse.
 * - A member gets at most one reminder in each probe timeout. Otherwise two members that accuse each
 *   other would answer each other's reminders as fast as the network allows.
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
    const { members, settings, now } = core
    const slot = members.find(name.bytes, name.start, name.end)
    if (slot < 0 || !core.rules.beyondGo) return
    const suspicion = core.suspicions.get(slot)
    if (suspicion === undefined && !core.isRecentlyFailed(slot)) return
    const record = members.record(slot)
    const sentAt = this.sentAt.get(record) ?? Number.NEGATIVE_INFINITY
    if (now < sentAt + settings.probeTimeoutMs) return
    this.sentAt.set(record, now)
    if (suspicion === undefined) sendState(core, slot, [record])
    else accuse(core, suspicion)
  }
}
