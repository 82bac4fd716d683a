import { writeDead } from '../../wire/accusation.ts'
import type { Span } from '../../wire/span.ts'
import { spanText } from '../../wire/text.ts'
import type { Core } from '../core.ts'
import type { BroadcastOutcome } from '../gossip/queue.ts'
import type { Source } from '../packets/source.ts'
import { announceSelf, delayNextRefutation, isPlausible, refute } from '../self.ts'
import { DEAD, LEFT } from '../table/state.ts'
import { ProvisionalVerdict, provisionalMs } from './provisional.ts'

interface VerdictOptions {
  /** Called when the dead message leaves the gossip queue. */
  readonly finished?: (outcome: BroadcastOutcome) => void
  readonly provisionalForMs?: number
}

/**
 * Handles a dead message, or our own conclusion that a member is dead (Go: `deadNode`).
 *
 * - A message that is outdated, or about a member that is already gone, is ignored.
 * - A message about us is refuted, unless we are leaving.
 * - If the member itself is the accuser, it is marked as left, and we gossip the message.
 * - Otherwise the member is marked as dead, and we gossip the message.
 */
export function declareDead(
  core: Core,
  slot: number,
  incarnation: number,
  from: Span,
  source: Source,
  { finished, provisionalForMs = provisionalMs(core, slot) }: VerdictOptions = {},
): void {
  if (!isCurrent(core, slot, incarnation, source)) return
  if (slot === core.self && !core.leaving) {
    refute(core, incarnation, source)
    return
  }
  const { members } = core
  const record = members.record(slot)
  const { name } = record
  core.suspicions.delete(slot)
  if (slot === core.self && core.nameHolder !== undefined) {
    // Another running process uses our name. Do not gossip our leave message, since it would apply
    // to that process too.
    finished?.('shed')
  } else {
    core.writer.reset()
    writeDead(core.writer, incarnation, name.bytes, from.view())
    core.announce(name, finished)
  }
  core.counters.deadMessages++
  members.setIncarnation(slot, incarnation)
  const left = from.equals(name.bytes)
  members.setState(slot, left ? LEFT : DEAD, core.now)
  // A change of our metadata needs no more gossip once we have left, or no member remains to hear it.
  if (slot === core.self || !core.hasLivePeers) core.ownGossip.finishAll()
  if (left) {
    core.sync.memberIsBackOrLeft(record)
    core.effects.emit({ type: 'leave', member: core.known(slot) })
    return
  }
  core.sync.memberFailed(record, incarnation)
  if (core.crashes.evidenceOf(slot) === 'ended') core.effects.emit({ type: 'crash', record })
  core.effects.emit({
    type: 'fail',
    member: core.known(slot),
    from: spanText(from),
    provisionalMs: provisionalForMs,
  })
  if (core.watchStreams !== undefined && provisionalForMs > 0 && slot !== core.self) {
    ProvisionalVerdict.start(core, slot, provisionalForMs, source.via === 'self')
  }
}

/**
 * Whether a suspect or dead message should be handled. We ignore it if its incarnation is outdated,
 * or if the member is already listed as dead or left. We reject an implausibly high incarnation,
 * unless the message is about us.
 */
export function isCurrent(core: Core, slot: number, incarnation: number, source: Source): boolean {
  const { members, self } = core
  const known = members.incarnation(slot)
  if (incarnation < known || members.isGone(slot)) {
    core.counters.known++
    if (slot === self) refuteAgain(core)
    return false
  }
  if (slot === self || isPlausible(core, incarnation, known)) return true
  core.reject('incarnation-jump', source)
  return false
}

/**
 * Handles an accusation that we have already refuted. Some member has missed the refutation, so we
 * spread our alive message again, unless it is still queued, has only just gone out, or we are
 * leaving. Go does not do this.
 */
function refuteAgain(core: Core): void {
  if (!core.rules.beyondGo || core.leaving || core.membership.has(core.selfRecord.name)) return
  if (core.now < core.refutesAgainAt) return
  announceSelf(core)
  delayNextRefutation(core)
  core.rounds.requestAgain()
}
