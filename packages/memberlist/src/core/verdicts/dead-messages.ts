import { Span } from '../../wire/span.ts'
import { spanText } from '../../wire/text.ts'
import { LivenessCheck } from '../admission/liveness-check.ts'
import type { Core } from '../core.ts'
import type { Source } from '../packets/source.ts'
import { ALIVE, LEFT } from '../table/state.ts'
import { sameAddress } from './apply-alive.ts'
import { declareDead, isCurrent } from './dead.ts'
import { provisionalMs } from './provisional.ts'
import { accuse } from './suspect.ts'

/**
 * Handles a dead message from the network. A member that was cut off suspects every member on our
 * side, and its dead messages still arrive after the partition has healed. So if the accuser was
 * itself recently suspected or dead, we ping the accused member first, and believe the message only
 * if no ack comes. Go believes it at once.
 */
export function receiveDead(
  core: Core,
  slot: number,
  incarnation: number,
  from: Span,
  source: Source,
): void {
  if (!needsCheck(core, slot, from)) {
    declareDead(core, slot, incarnation, from, source)
    return
  }
  const { members, checkedVerdicts } = core
  if (!isCurrent(core, slot, incarnation, source) || checkedVerdicts.has(slot)) return
  checkedVerdicts.add(slot)
  const record = members.record(slot)
  const accuser = new Span()
  accuser.set(from.copy(), 0, from.length)
  const sender = { ...source }
  // A failure stays provisional until the member has had the usual time to refute. Compute the end
  // of that time before we ping the member. While we wait for the ack, a push/pull may start a
  // suspicion, and `provisionalMs` would then return a shorter time.
  const finalAt = core.now + provisionalMs(core, slot)
  // Tell the member that it is accused. If it is alive, it gossips a refutation, which is the only
  // message that makes the accuser list it as alive again.
  accuse(core, { record, incarnation })
  new LivenessCheck(core, record, (isAlive) => {
    checkedVerdicts.delete(slot)
    if (isAlive || !members.holds(slot, record.name)) return
    if (!sameAddress(members.record(slot), record)) return
    const provisionalForMs = Math.max(0, finalAt - core.now)
    declareDead(core, slot, incarnation, accuser, sender, { provisionalForMs })
  })
}

function needsCheck(core: Core, slot: number, from: Span): boolean {
  const { members, rules, self, sync, recentReturns } = core
  if (!rules.beyondGo || slot === self || members.isGone(slot)) return false
  const accuser = members.find(from.bytes, from.start, from.end)
  if (accuser === slot || accuser === self) return false
  if (accuser < 0) return sync.hasFailed(spanText(from))
  const state = members.state(accuser)
  return state === ALIVE ? recentReturns.has(spanText(from)) : state !== LEFT
}
