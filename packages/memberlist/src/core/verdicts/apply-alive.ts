import type { AliveView } from '../../wire/alive.ts'
import { equalBytes } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import { spreadsByPushPull, transmitsSavedByStream } from '../gossip/congestion.ts'
import type { NodeRecord } from '../table/registry.ts'
import { ALIVE, DEAD, LEFT, SUSPECT } from '../table/state.ts'

/**
 * Marks a member as alive with this record: updates the table, gossips the change and emits events.
 * While gossip is congested, a new member that we learned of over TCP is spread by an extra
 * push/pull instead.
 */
export function applyAlive(
  core: Core,
  slot: number,
  record: NodeRecord,
  incarnation: number,
  byStream: boolean,
): void {
  const { members, effects } = core
  core.suspicions.delete(slot)
  const before = members.state(slot)
  const previous = members.record(slot)
  const isNew = members.incarnation(slot) === 0
  if (isRefutation(core, slot, record)) core.recentReturns.add(record.name.text)
  members.setRecord(slot, record)
  members.setIncarnation(slot, incarnation)
  if (before !== ALIVE) members.setState(slot, ALIVE, core.now)
  if (byStream && isNew && spreadsByPushPull(core)) core.sync.hurry()
  else {
    core.announceAlive(record, incarnation)
    if (byStream) core.membership.noteDuplicate(record.name, transmitsSavedByStream(core))
  }
  if (isNew) core.sync.memberAdded()
  core.counters.aliveMessages++
  if (before === DEAD || before === LEFT) {
    core.sync.memberIsBackOrLeft(record)
    effects.emit({ type: 'join', member: core.known(slot) })
    return
  }
  if (before === SUSPECT) effects.emit({ type: 'alive', member: core.known(slot) })
  if (!isSameRecord(previous, record)) {
    effects.emit({ type: 'update', member: core.known(slot), previous })
  }
}

/**
 * Whether this newer alive message is probably the member's refutation of a suspect or dead
 * message. We may never have received that accusation: if a live member raises its incarnation and
 * changes nothing else, we assume that there was one.
 */
function isRefutation({ members, sync }: Core, slot: number, record: NodeRecord): boolean {
  if (members.incarnation(slot) === 0) {
    return sync.failedCount > 0 && sync.hasFailed(record.name.text)
  }
  const state = members.state(slot)
  return state === ALIVE ? isSameRecord(members.record(slot), record) : state !== LEFT
}

export function reportConflict(core: Core, slot: number, claimant: NodeRecord): void {
  core.counters.conflicts++
  core.effects.emit({ type: 'conflict', member: core.known(slot), other: claimant })
  core.reject('name-conflict', claimant)
}

export function sameAddress(one: NodeRecord, other: NodeRecord): boolean {
  return one.port === other.port && equalBytes(one.address, other.address)
}

export function isSameRecord(one: NodeRecord, other: NodeRecord): boolean {
  return (
    sameAddress(one, other) &&
    equalBytes(one.metaBytes, other.metaBytes) &&
    equalBytes(one.versions, other.versions)
  )
}

/**
 * Whether an alive message has the same metadata and protocol versions as the stored record. They
 * can differ even at the same incarnation, for example because a restarted Go member starts at
 * incarnation 1 again. If the message has no complete version list, only the metadata is compared.
 */
export function hasSameContents(
  record: NodeRecord,
  { meta, versions }: Pick<AliveView, 'meta' | 'versions'>,
): boolean {
  return meta.equals(record.metaBytes) && (versions.length < 6 || versions.equals(record.versions))
}
