import { type CoreEvent, isGone, type KnownMember } from '@hearsay/memberlist/engine'
import type { CheckerName } from '../scenario.ts'
import type { SimulatedMember } from '../world/member.ts'
import type { TopicWorld } from '../world/topic-member.ts'

/**
 * Something that must be true in every run. It hears of events, and looks at the world from time to
 * time.
 */
export interface Checker {
  /** An engine emitted an event, perhaps about a member. Called during the engine's call. */
  told?(observer: SimulatedMember, event: CoreEvent, subject: SimulatedMember | undefined): void
  /** A message of the topic arrived. */
  readonly delivered?: TopicWorld['delivered']
  /** A member's process started or ended. */
  lifeChanged?(member: SimulatedMember): void
  /** Called from time to time, never during an engine's call. */
  look?(): void
  /** At the end of the liveness phase. */
  finish?(): void
}

/** What a checker sees of the world, and how it reports a violation. */
export interface Checked {
  /** In virtual ms. */
  readonly now: number
  readonly members: readonly SimulatedMember[]
  violated(checker: CheckerName, member: SimulatedMember | undefined, text: string): void
}

/** That member, if the observer sees it as alive or suspected. */
export function memberFor(
  observer: SimulatedMember,
  { nameBytes }: SimulatedMember,
): KnownMember | undefined {
  const known = observer.running.member(nameBytes)
  return known === undefined || isGone(known.state) ? undefined : known
}

/** Members that run and have not left: in the end, everybody should see exactly these. */
export function stayed({ members }: Checked): SimulatedMember[] {
  const live = members.filter((member) => member.isLive && !member.hasLeft)
  return live.filter((member) => !isStranded(member, live))
}

/** It never met anybody, and everyone it could ask is gone, so nobody can know of it. */
function isStranded(member: SimulatedMember, live: readonly SimulatedMember[]): boolean {
  if (live.length === 1 || member.running.size > 1) return false
  const asked = new Set(member.joined)
  return !live.some((other) => other !== member && asked.has(other.host))
}
