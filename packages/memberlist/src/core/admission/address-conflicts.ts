import { limits } from '../../limits.ts'
import type { Core } from '../core.ts'
import type { Name, NodeRecord } from '../table/registry.ts'
import { LEFT } from '../table/state.ts'
import { applyAlive, reportConflict, sameAddress } from '../verdicts/apply-alive.ts'
import { LivenessCheck } from './liveness-check.ts'

/**
 * Handles alive messages that give a new address for a known member. The member may have crashed
 * and restarted elsewhere, a second process may be using its name, or the message may be old. Go
 * refuses the new address until it has forgotten the member, a minute later. We ping both addresses
 * instead:
 *
 * - If the known address answers, the member stays there, and we report a name conflict.
 * - If only the new address answers, the member has moved.
 * - If neither answers, nothing changes.
 *
 * If the known address misses the first ping and the message has a newer incarnation, we gossip the
 * new address before we have decided. All members then check it at the same time instead of one
 * after the other. If the known address answers after all, we gossip that address again.
 *
 * The known address of a member that has left is not pinged. `AliveMessages` skips the whole check
 * for a newer incarnation if the member has left or has been dead for `deadNodeReclaimMs`, and also
 * if both addresses have the same port and `Hooks.isOwnHost` says that both are on this machine.
 *
 * At most `limits.conflicts` conflicts are kept, and the oldest is dropped first. A repeated alive
 * message is checked again only after `gossipToTheDeadMs`.
 */
export class AddressConflicts {
  private readonly core: Core
  private readonly byName = new Map<Name, AddressConflict>()

  constructor(core: Core) {
    this.core = core
  }

  /** Starts checking both addresses of the member in `slot`. `claimant` has the new address. */
  check(slot: number, claimant: NodeRecord, incarnation: number): void {
    const { core, byName } = this
    const { name } = claimant
    const known = byName.get(name)
    if (known?.covers(incarnation)) return
    const [oldest] = byName.values()
    const dropped = known ?? (byName.size >= limits.conflicts ? oldest : undefined)
    if (dropped !== undefined) {
      dropped.cancel()
      byName.delete(dropped.claimant.name)
    }
    byName.set(name, new AddressConflict(core, slot, claimant, incarnation))
  }
}

class AddressConflict {
  private readonly core: Core
  /** The member as our table lists it, at the known address. */
  private readonly holder: NodeRecord
  /** The record with the same name and the new address. */
  readonly claimant: NodeRecord
  private readonly incarnation: number
  private readonly endsAt: number
  private readonly checks: readonly LivenessCheck[]
  private isHolderAlive: boolean | undefined
  private isClaimantAlive: boolean | undefined
  private hasGossiped = false

  constructor(core: Core, slot: number, claimant: NodeRecord, incarnation: number) {
    const { members, settings, now } = core
    this.core = core
    this.holder = members.record(slot)
    this.claimant = claimant
    this.incarnation = incarnation
    this.endsAt = now + settings.gossipToTheDeadMs
    const isNewer = incarnation > members.incarnation(slot)
    const claimantChecked = (isAlive: boolean): void => {
      this.isClaimantAlive = isAlive
      this.decide()
    }
    const holderChecked = (isAlive: boolean): void => {
      this.isHolderAlive = isAlive
      this.decide()
    }
    const holderIsLate = (): void => {
      if (isNewer) this.gossip(claimant, incarnation)
    }
    // A member that has left no longer owns its name, though it may answer pings for a while.
    const hasLeft = members.state(slot) === LEFT
    if (hasLeft) this.isHolderAlive = false
    this.checks = [
      new LivenessCheck(core, claimant, claimantChecked),
      ...(hasLeft ? [] : [new LivenessCheck(core, this.holder, holderChecked, holderIsLate)]),
    ]
  }

  /** Whether this check is recent, and was started for the given incarnation or a newer one. */
  covers(incarnation: number): boolean {
    return incarnation <= this.incarnation && this.core.now < this.endsAt
  }

  cancel(): void {
    for (const check of this.checks) check.end()
  }

  private decide(): void {
    const { core, holder, claimant, incarnation, isHolderAlive, isClaimantAlive } = this
    const { members } = core
    const slot = members.slotOf(holder.name)
    // During the check, the member was forgotten or another address was accepted for it.
    if (slot < 0 || !sameAddress(members.record(slot), holder)) this.cancel()
    else if (isHolderAlive === true) {
      this.cancel()
      reportConflict(core, slot, claimant)
      if (this.hasGossiped) this.gossip(members.record(slot), members.incarnation(slot))
    } else if (isHolderAlive === false && isClaimantAlive !== undefined) {
      if (isClaimantAlive) applyAlive(core, slot, claimant, incarnation, false)
      else core.reject('unanswered', claimant)
    }
  }

  private gossip(record: NodeRecord, incarnation: number): void {
    this.hasGossiped = true
    this.core.announceAlive(record, incarnation)
  }
}
