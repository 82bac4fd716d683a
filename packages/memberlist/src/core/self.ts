import type { Core } from './core.ts'
import { isPlausibleIncarnation, MAX_STREAM_INCARNATION } from './formulas.ts'
import type { BroadcastOutcome } from './gossip/queue.ts'
import { isProven, type Source } from './packets/source.ts'
import { NodeRecord } from './table/registry.ts'
import { ALIVE } from './table/state.ts'

const HIGHEST = 0xffffffff

export interface SelfDescription {
  readonly name: Uint8Array
  /** The advertised address: 4 or 16 bytes, as others will see them. */
  readonly address: Uint8Array
  readonly host: string
  readonly port: number
  /** The user has chosen that address, so the member never takes another one that the others list. */
  readonly isAddressGiven?: boolean
  readonly meta: Uint8Array | undefined
  /** Higher than that of any earlier instance; see `initialIncarnation`. */
  readonly incarnation: number
}

/** Adds the local member as alive, and gossips it. */
export function startSelf(core: Core, self: SelfDescription): void {
  const { registry, settings, members, now } = core
  const { address, port, meta, host, incarnation } = self
  const versions = Uint8Array.of(
    1,
    5,
    settings.protocolVersion,
    settings.delegateProtocolMin,
    settings.delegateProtocolMax,
    settings.delegateProtocolVersion,
  )
  const name = registry.intern(self.name, 0, self.name.length)
  const record = NodeRecord.of(name, address, port, meta, versions, host)
  name.latest = record
  core.self = members.add(record, now)
  core.selfSpan.set(name.bytes, 0, name.bytes.length)
  members.setIncarnation(core.self, incarnation)
  members.setState(core.self, ALIVE, now)
  announceSelf(core)
}

export function announceSelf(core: Core, finished?: (outcome: BroadcastOutcome) => void): void {
  if (core.nameHolder === undefined) {
    core.announceAlive(core.selfRecord, core.members.incarnation(core.self), finished)
  } else finished?.('shed')
}

/** Gossips our own alive message with an incarnation above this one. */
export function outdo(
  core: Core,
  incarnation: number,
  finished?: (outcome: BroadcastOutcome) => void,
): void {
  const next = core.rules.beyondGo ? Math.min(incarnation + 1, HIGHEST) : (incarnation + 1) >>> 0
  core.members.setIncarnation(core.self, next)
  announceSelf(core, finished)
}

/**
 * Refutes an accusation: gossips that we are alive, with an incarnation above the accusation's.
 * Also lowers our local health, since we may have been too slow to answer (Lifeguard). Go:
 * `refute`.
 *
 * If the accusation is not plausible, we do not follow its incarnation. Go does: after a forged
 * 0xffffffff it wraps around to 0 and stays dead for good. We answer with our next incarnation
 * instead, and the others believe it, because they refuse the forgery as well.
 */
export function refute(core: Core, accused: number, source: Source): void {
  const own = core.members.incarnation(core.self)
  // By stream we accept a little more than others do: an earlier instance of this member may have
  // refuted an accusation at the limit, with an incarnation just above it.
  const highest = MAX_STREAM_INCARNATION + core.settings.maxIncarnationJump
  const plausible = isPlausible(core, accused, own) || (isProven(source) && accused <= highest)
  if (!plausible) core.reject('incarnation-jump', source)
  core.counters.refutations++
  core.changeHealth(1)
  outdo(core, plausible ? Math.max(own, accused) : own)
}

/** Whether an honest member can have the claimed incarnation, given the one that we know. */
export function isPlausible({ rules, settings }: Core, claimed: number, known: number): boolean {
  return !rules.beyondGo || isPlausibleIncarnation(claimed, known, settings.maxIncarnationJump)
}
