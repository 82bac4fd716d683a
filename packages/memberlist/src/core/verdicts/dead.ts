import { writeDead } from '../../wire/accusation.ts'
import type { Span } from '../../wire/span.ts'
import { spanText } from '../../wire/text.ts'
import type { Core } from '../core.ts'
import type { BroadcastOutcome } from '../gossip/queue.ts'
import type { Source } from '../packets/source.ts'
import { announceSelf, isPlausible, refute } from '../self.ts'
import { DEAD, LEFT } from '../table/state.ts'
import { ProvisionalVerdict, provisionalMs } from './provisional.ts'

interface VerdictOptions {
  /** Called when its gossip has ended. */
  readonly finished?: (outcome: BroadcastOutcome) => void
  readonly provisionalForMs?: number
}

/**
 * Handles dead(name, incarnation, from), and our own conclusion that a member is dead. Go:
 * `deadNode`.
 *
 *   out of date, or gone already   -> ignored
 *   about ourselves                -> refuted, unless we are leaving
 *   from the member itself         -> it has left; gossiped
 *   from anybody else              -> it is dead; gossiped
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
    // For the others our name belongs to another process, which stays.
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
  if (left) {
    core.sync.memberIsBackOrLeft(record)
    core.effects.emit({ type: 'leave', member: core.known(slot) })
    return
  }
  core.sync.memberFailed(record)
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

/** Whether an accusation is up to date, and an honest member can have that incarnation. */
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

/** Somebody repeats what we have refuted, so not all have heard: gossip it again. Unlike Go. */
function refuteAgain(core: Core): void {
  if (core.rules.beyondGo && !core.leaving && !core.membership.has(core.selfRecord.name)) {
    announceSelf(core)
  }
}
