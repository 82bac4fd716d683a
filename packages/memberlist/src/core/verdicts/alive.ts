import { limits } from '../../limits.ts'
import type { AliveView } from '../../wire/alive.ts'
import type { Span } from '../../wire/span.ts'
import { AddressConflicts } from '../admission/address-conflicts.ts'
import { Admission } from '../admission/admission.ts'
import { OwnName } from '../admission/own-name.ts'
import type { Core } from '../core.ts'
import { MAX_STREAM_INCARNATION } from '../formulas.ts'
import { transmitsSavedByDuplicate } from '../gossip/congestion.ts'
import { isProven, type Source } from '../packets/source.ts'
import { isPlausible, refute } from '../self.ts'
import { type NodeRecord, recordOf } from '../table/registry.ts'
import { ALIVE, DEAD, LEFT } from '../table/state.ts'
import {
  applyAlive,
  hasSameContents,
  isSameRecord,
  reportConflict,
  sameAddress,
} from './apply-alive.ts'

/**
 * Handles an alive message, from a packet or from an entry of a push/pull (Go: `aliveNode`).
 *
 * - A message with another member's known name and address, and no higher incarnation, is ignored
 *   early.
 * - A malformed, incompatible, vetoed, disallowed or implausible message is rejected.
 * - A message about us is refuted if it is wrong. If it has another address, `OwnName` handles it.
 * - For a new member, `Admission` decides when to add it.
 * - For a known member at a new address, `AddressConflicts` pings both addresses, unless the name
 *   is free (see `isNameFree`) or both addresses lead to one socket (see `isSameSocket`).
 * - Any other newer message is applied to the table and gossiped. It causes an event unless only
 *   the incarnation has changed.
 */
export class AliveMessages {
  readonly admission: Admission
  readonly ownName: OwnName
  private readonly conflicts: AddressConflicts
  private readonly core: Core

  constructor(core: Core) {
    this.core = core
    this.admission = new Admission(core)
    this.conflicts = new AddressConflicts(core)
    this.ownName = new OwnName(core)
  }

  receive(claim: AliveView, source: Source): void {
    const { core } = this
    const { members, settings, registry } = core
    const { node, address, versions, incarnation } = claim
    if (claim.port === 0 || settings.protocolVersion < 2) claim.port = core.bindPort
    const slot = members.find(node.bytes, node.start, node.end)
    if (slot >= 0 && slot !== core.self && incarnation <= members.incarnation(slot)) {
      const record = members.record(slot)
      if (record.sameAddress(address, claim.port)) {
        core.counters.known++
        if (incarnation === members.incarnation(slot)) this.receiveDuplicate(slot, claim, source)
        return
      }
    }
    if (slot === core.self && core.leaving) return
    if (!isAllowed(core, source, source)) return
    if (!isWellFormed(claim)) {
      core.reject('bad-member', source)
      return
    }
    if (!areVersionsValid(versions) || (slot !== core.self && isIncompatible(core, versions))) {
      core.reject('version', source)
      return
    }
    // The name is retained only during this call. The table retains it again if it adds the member.
    const name = registry.intern(node.bytes, node.start, node.end)
    registry.retain(name)
    if (versions.length < 6 && slot >= 0) {
      const known = members.record(slot).versionsOnWire
      if (known !== undefined) versions.set(known, 0, known.length)
    }
    const record = recordOf(registry.bytes, name, address, claim.port, claim.meta, versions)
    const verdict = core.hooks.judgeAlive?.(record, incarnation, { ...source }) ?? 'accept'
    if (verdict === 'accept') this.accept(record, incarnation, source)
    else if (verdict === 'later') registry.retain(name)
    else core.reject(verdict === 'refuse' ? 'vetoed' : 'overload', source)
    registry.release(name)
  }

  private receiveDuplicate(slot: number, claim: AliveView, source: Source): void {
    const { members, membership, sync } = this.core
    const record = members.record(slot)
    // We list the member as alive, so any message about it in our gossip queue is an alive message.
    // The received message is then a duplicate of the queued one.
    if (members.state(slot) === ALIVE && membership.length > 0) {
      membership.noteDuplicate(record.name, transmitsSavedByDuplicate(this.core, source))
    }
    if (isProven(source) && !hasSameContents(record, claim)) sync.verify(record)
  }

  /** Continues with an alive message that has passed validation and the application's hook. */
  accept(record: NodeRecord, incarnation: number, source: Source): void {
    const { core } = this
    const { members } = core
    const slot = members.slotOf(record.name)
    if (slot === core.self && core.leaving) return
    const isAsKnown = slot >= 0 && sameAddress(members.record(slot), record)
    if (!isAsKnown && !isAllowed(core, record, source)) return
    if (slot < 0) this.acceptNew(record, incarnation, source)
    else if (!isAsKnown && !isSameSocket(core, members.record(slot), record)) {
      this.acceptMoved(slot, record, incarnation, source)
    } else if (slot === core.self) acceptAboutSelf(core, record, incarnation, source)
    else if (incarnation > members.incarnation(slot)) {
      if (isCredible(core, slot, record, incarnation, source)) {
        applyAlive(core, slot, record, incarnation, isProven(source))
      }
    }
  }

  private acceptNew(record: NodeRecord, incarnation: number, source: Source): void {
    const { core, admission } = this
    const { members, settings, rules, now } = core
    const isCredible =
      isPlausible(core, incarnation, 0) ||
      (isProven(source) && incarnation <= MAX_STREAM_INCARNATION) ||
      isSelfReported(record, source)
    if (incarnation === 0) core.reject('bad-member', source)
    else if (!isCredible) {
      core.reject('incarnation-jump', source)
      // Check with the member itself only if the report came over TCP. A packet is too easy to
      // forge to justify opening a connection.
      if (isProven(source)) core.sync.verify(record)
    } else if (members.size >= settings.maxMembers) core.reject('overload', source)
    else if (!rules.beyondGo || admission.admits(record, incarnation, source)) {
      applyAlive(core, members.add(record, now), record, incarnation, isProven(source))
    }
  }

  private acceptMoved(slot: number, record: NodeRecord, incarnation: number, source: Source): void {
    const { core } = this
    const { beyondGo } = core.rules
    const isNewer = incarnation > core.members.incarnation(slot)
    if (slot === core.self && beyondGo) this.ownName.claimed(record, incarnation, source)
    else if (isNameFree(core, slot) && (isNewer || !beyondGo)) {
      if (isCredible(core, slot, record, incarnation, source)) {
        applyAlive(core, slot, record, incarnation, isProven(source))
      }
    } else if (!beyondGo) reportConflict(core, slot, record)
    else if (isCredible(core, slot, record, incarnation, source)) {
      this.conflicts.check(slot, record, incarnation)
    }
  }
}

/**
 * Handles an alive message about us. Ignores it if it is outdated or our own. Otherwise it is
 * forged or from an earlier instance, and we refute it.
 */
function acceptAboutSelf(
  core: Core,
  record: NodeRecord,
  incarnation: number,
  source: Source,
): void {
  if (source.via === 'packet') core.isAccepted = true
  const known = core.members.incarnation(core.self)
  if (incarnation < known) return
  if (incarnation === known && isSameRecord(record, core.selfRecord)) return
  refute(core, incarnation, source)
}

/**
 * Whether both records have the same port, and both addresses belong to this machine. One member
 * may answer at both addresses, which would otherwise look like a name conflict.
 */
function isSameSocket({ hooks }: Core, one: NodeRecord, other: NodeRecord): boolean {
  return one.port === other.port && [one, other].every(({ host }) => hooks.isOwnHost?.(host))
}

function isAllowed(core: Core, address: Pick<Source, 'host'>, source: Source): boolean {
  if (core.hooks.allowsAddress?.(address.host) ?? true) return true
  core.reject('address-not-allowed', source)
  return false
}

function isWellFormed({ node, address, meta }: AliveView): boolean {
  return (
    node.length > 0 &&
    node.length <= limits.nameBytes &&
    (address.length === 4 || address.length === 16) &&
    meta.length <= limits.metaBytes
  )
}

function areVersionsValid({ bytes, start, length }: Span): boolean {
  return length < 3 || (bytes[start] > 0 && bytes[start] <= bytes[start + 1])
}

/**
 * Whether the member's protocol versions are incompatible with ours. We reject an alive message
 * with such versions, unless it is about us and has to be refuted.
 *
 * Go adds the member instead, and its version check then fails in every push/pull. In Go, one
 * forged or damaged message can thus stop all push/pulls until that member is forgotten.
 */
function isIncompatible({ rules, selfRecord }: Core, { bytes, start, length }: Span): boolean {
  if (length < 6 || !rules.beyondGo) return false
  const own = selfRecord.versions
  return (
    !isWithin(bytes[start + 2], own[0], own[1]) ||
    !isWithin(own[2], bytes[start], bytes[start + 1]) ||
    !isWithin(bytes[start + 5], own[3], own[4]) ||
    !isWithin(own[5], bytes[start + 3], bytes[start + 4])
  )
}

function isWithin(version: number, min: number, max: number): boolean {
  return version >= min && version <= max
}

function isSelfReported(record: NodeRecord, source: Source): boolean {
  return isProven(source) && source.host === record.host
}

/**
 * Whether to believe the new incarnation in an alive message about a known member. We believe an
 * implausibly high incarnation only if it came over TCP from the member's host, as given in the
 * message. Otherwise we reject the message, and schedule a direct check with that member.
 */
function isCredible(
  core: Core,
  slot: number,
  record: NodeRecord,
  incarnation: number,
  source: Source,
): boolean {
  const known = core.members.incarnation(slot)
  if (isPlausible(core, incarnation, known) || isSelfReported(record, source)) return true
  core.reject('incarnation-jump', source)
  core.sync.verify(core.members.record(slot))
  return false
}

/**
 * Whether a newer process may take this member's name without a conflict check, because the member
 * has left, or has been dead for longer than `deadNodeReclaimMs`.
 */
function isNameFree({ members, settings, now }: Core, slot: number): boolean {
  const state = members.state(slot)
  const { deadNodeReclaimMs } = settings
  const isLongDead = deadNodeReclaimMs > 0 && now - members.since(slot) > deadNodeReclaimMs
  return state === LEFT || (state === DEAD && isLongDead)
}
