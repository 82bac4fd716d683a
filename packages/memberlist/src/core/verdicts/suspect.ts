import { limits } from '../../limits.ts'
import { writeSuspect } from '../../wire/accusation.ts'
import type { Span } from '../../wire/span.ts'
import { spanText } from '../../wire/text.ts'
import type { Core } from '../core.ts'
import { expectedConfirmations, suspicionTimeoutMs } from '../formulas.ts'
import { beginPacket, CHECKSUM_VERSION, flush } from '../packets/sender.ts'
import { OURSELVES, type Source } from '../packets/source.ts'
import { encodePing } from '../probe/ping.ts'
import { refute } from '../self.ts'
import type { NodeRecord } from '../table/registry.ts'
import { ALIVE, SUSPECT } from '../table/state.ts'
import { declareDead, isCurrent } from './dead.ts'
import { Suspicion } from './suspicion.ts'

/**
 * Handles a suspect message, or our own suspicion of a member (Go: `suspectNode`).
 *
 * - A message that is outdated, or about a member that is already gone, is ignored.
 * - If the member is already suspected, the first few new accusers each shorten the timeout, and we
 *   gossip their messages.
 * - A message about us is refuted.
 * - Otherwise a suspicion starts, and we gossip the message.
 *
 * Unlike in Go, a message with a higher incarnation than the running suspicion starts a new
 * suspicion (SWIM, section 4.2), because the member must have refuted in between.
 */
export function suspectMember(
  core: Core,
  slot: number,
  incarnation: number,
  from: Span,
  source: Source,
): void {
  if (!isCurrent(core, slot, incarnation, source)) return
  const running = core.suspicions.get(slot)
  const isSame = incarnation === running?.incarnation || !core.rules.beyondGo
  if (running !== undefined && isSame) confirm(core, running, from)
  else if (slot === core.self) refute(core, incarnation, source)
  else if (core.rules.suspicion) startSuspicion(core, slot, incarnation, from)
  else declareDead(core, slot, incarnation, core.selfSpan, source)
}

function confirm(core: Core, suspicion: Suspicion, from: Span): void {
  if (!suspicion.confirm(from)) {
    core.counters.known++
    return
  }
  core.members.touch(suspicion.slot)
  announceSuspect(core, suspicion, from)
  armSuspicion(core, suspicion)
}

/**
 * We expect at least as many confirmations of a suspicion as Go does with its LAN settings, unless
 * the cluster is too small to provide them.
 */
const MIN_CONFIRMATIONS = 2

function startSuspicion(core: Core, slot: number, incarnation: number, from: Span): void {
  const { members, settings, rules, clusterSize: size } = core
  const min = rules.beyondGo ? MIN_CONFIRMATIONS : 0
  const expected = rules.localHealthSuspicion
    ? expectedConfirmations(settings.suspicionMultiplier, size, min)
    : 0
  const minMs = suspicionTimeoutMs(settings.suspicionMultiplier, size, settings.probeIntervalMs)
  const maxMs = settings.suspicionMaxTimeoutMultiplier * minMs
  const record = members.record(slot)
  const suspicion = new Suspicion(slot, record, incarnation, from, expected, minMs, maxMs, core.now)
  const wasAlive = members.state(slot) === ALIVE
  members.setIncarnation(slot, incarnation)
  if (wasAlive) members.setState(slot, SUSPECT, core.now)
  // Deleting first moves the suspicion to the end of the map, whose order `accuseAgain` follows.
  core.suspicions.delete(slot)
  core.suspicions.set(slot, suspicion)
  announceSuspect(core, suspicion, from)
  core.counters.suspectMessages++
  armSuspicion(core, suspicion)
  if (!wasAlive) return
  core.effects.emit({ type: 'suspect', member: core.known(slot), from: spanText(from) })
}

/**
 * Sends a suspect message straight to the suspected member, so that it can refute at once. With
 * `ping`, the packet starts with a ping with that sequence number, and the suspect message follows
 * only if it fits. Returns false if the packet could not be built or sent.
 */
export function accuse(
  core: Core,
  { record, incarnation }: { readonly record: NodeRecord; readonly incarnation: number },
  ping?: number,
): boolean {
  const { builder, selfRecord } = core
  const writer = beginPacket(core)
  if (ping !== undefined) {
    encodePing(core, writer, ping, record.name.bytes)
    if (!builder.addWritten()) return false
  }
  writeSuspect(writer, incarnation, record.name.bytes, selfRecord.name.bytes)
  if (!builder.addWritten() && ping === undefined) return false
  return flush(core, record, record.protocolMax >= CHECKSUM_VERSION)
}

/**
 * Resends the suspect message to the members that we were the first to suspect, so that they can
 * refute in time even if gossip missed them. The engine calls this in every probe interval, and
 * each call sends at most `limits.accusationsAgain` messages. Go has no equivalent.
 *
 * We keep resending even after another member has confirmed the suspicion. That member may only
 * have copied our suspicion in a push/pull, so its confirmation does not prove a failure.
 */
export function accuseAgain(core: Core): void {
  if (!core.rules.beyondGo || core.suspicions.size === 0) return
  let sent = 0
  for (const suspicion of core.suspicions.values()) {
    if (!suspicion.wasBegunBy(core.selfSpan)) continue
    if (sent++ === limits.accusationsAgain) return
    accuse(core, suspicion)
  }
}

function announceSuspect(core: Core, suspicion: Suspicion, from: Span): void {
  const { name } = suspicion.record
  core.writer.reset()
  writeSuspect(core.writer, suspicion.incarnation, name.bytes, from.view())
  core.announce(name)
}

/**
 * Sets a timer for the suspicion's deadline, unless a timer for this member already fires by then.
 * That timer checks the deadline when it fires, and sets a new timer if necessary.
 */
function armSuspicion(core: Core, { slot, deadline }: Suspicion): void {
  const pending = core.suspicionTimers.get(slot)
  if (pending !== undefined && pending <= deadline) return
  core.suspicionTimers.set(slot, deadline)
  const delay = Math.max(0, deadline - core.now)
  core.effects.setTimer({ kind: 'suspicion', slot, dueAt: deadline }, delay)
}

/** Handles a suspicion timer, and declares the member dead if it has not refuted in time. */
export function suspicionTimedOut(core: Core, slot: number, dueAt: number): void {
  if (core.suspicionTimers.get(slot) !== dueAt) return
  core.suspicionTimers.delete(slot)
  const suspicion = core.suspicions.get(slot)
  if (suspicion === undefined) return
  if (core.now < suspicion.deadline) {
    // The deadline has moved, a newer suspicion has started, or the timer fired a little early.
    armSuspicion(core, suspicion)
    return
  }
  if (suspicion.confirmations < suspicion.expected) core.counters.degradedTimeouts++
  declareDead(core, slot, suspicion.incarnation, core.selfSpan, OURSELVES)
}
