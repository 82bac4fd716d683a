import { type CoreEvent, isGone, type KnownMember } from '@hearsay/memberlist/engine'
import type { CheckerName } from '../scenario.ts'
import type { SimulatedMember } from '../world/member.ts'
import type { TopicWorld } from '../world/topic-member.ts'

/**
 * A checker verifies one invariant that must hold in every run. It receives events, and inspects
 * the simulated members periodically.
 */
export interface Checker {
  /**
   * Called synchronously when the observer's engine emits an event. `subject` is the member that
   * the event is about, if any.
   */
  emitted?(observer: SimulatedMember, event: CoreEvent, subject: SimulatedMember | undefined): void
  /** Called when a subscriber receives a message of the topic. */
  readonly delivered?: TopicWorld['delivered']
  /**
   * Called when a member's process has started or ended, except for the starts at the beginning of
   * the run.
   */
  processChanged?(member: SimulatedMember): void
  /** Called once per virtual second, between events, so no engine is in the middle of a call. */
  look?(): void
  /**
   * Called once the faults have ended and the cluster has had time to recover. If the run continues
   * beyond that point, this is called again at its end.
   */
  finish?(): void
}

/** The part of the simulation that a checker can read, and the method that reports a violation. */
export interface Checked {
  /** The current virtual time, in ms. */
  readonly now: number
  readonly members: readonly SimulatedMember[]
  violated(checker: CheckerName, member: SimulatedMember | undefined, text: string): void
}

/**
 * Returns the observer's entry for a member, if the observer sees that member as alive or
 * suspected.
 */
export function memberFor(
  observer: SimulatedMember,
  { nameBytes }: SimulatedMember,
): KnownMember | undefined {
  const known = observer.running.member(nameBytes)
  return known === undefined || isGone(known.state) ? undefined : known
}

/**
 * Returns the members that should all list each other at the end of the run: those that are running
 * and have not left. A member that has no way to find the cluster is left out (see `isStranded`).
 */
export function stayed({ members }: Checked): SimulatedMember[] {
  const live = members.filter((member) => member.isLive && !member.hasLeft)
  return live.filter((member) => !isStranded(member, live))
}

/**
 * Whether a member has no way to find the cluster: it knows no peer, and none of its join addresses
 * leads to a running member. Returns false if it is the only member in `live`.
 */
function isStranded(member: SimulatedMember, live: readonly SimulatedMember[]): boolean {
  if (live.length === 1 || member.running.size > 1) return false
  const asked = new Set(member.joined)
  return !live.some((other) => other !== member && asked.has(other.host))
}
