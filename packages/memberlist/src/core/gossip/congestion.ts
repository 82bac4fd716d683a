import type { Core } from '../core.ts'
import { roundsToTell } from '../formulas.ts'
import { isProven, type Source } from '../packets/source.ts'

/** The queue is congested if gossip needs more rounds than this: five seconds with Go's LAN settings. */
const CONGESTED_ROUNDS = 25

/**
 * Whether more news about members is queued than gossip can soon deliver, as when a thousand members
 * join at once or two partitions meet. Each of a thousand members would then send each of a thousand
 * alive messages twelve times, mostly to members that already know. A push/pull carries the same news in
 * fewer messages. So, unlike Go, while the queue is congested:
 *
 *   - each round gossips news about members to one member only. The application's messages still go to
 *     the usual number.
 *   - an alive message that we hear from others counts as sent by us (see below).
 *   - a new member that we learn of by stream is not queued at all, unless push/pulls are off.
 *   - there are extra push/pulls (`Sync.hurry`). The last one follows after the congestion, and
 *     brings whatever the fewer copies have missed.
 *
 * Without congestion every message gets all its copies, so that it reaches everybody.
 */
export function isCongested({
  membership,
  transmitLimit,
  members,
  settings,
  rules,
}: Core): boolean {
  const { gossipNodes, udpBufferSize } = settings
  if (!rules.beyondGo || gossipNodes === 0) return false
  if (membership.length * transmitLimit <= 2 * members.size) return false
  const rounds = roundsToTell(membership.bytes, transmitLimit, gossipNodes, udpBufferSize)
  return rounds > CONGESTED_ROUNDS
}

/** Whether push/pulls will spread a new member sooner than gossip could. */
export function spreadsByPushPull(core: Core): boolean {
  return core.settings.pushPullIntervalMs > 0 && isCongested(core)
}

/** Transmissions that those of others save us: more by push/pull, from a random peer. */
export function transmitsSavedByDuplicate(core: Core, source: Source): number {
  return isProven(source) ? core.transmitLimit >> 2 : 1
}

/** The same for news that we learn by stream: the peer gossips it as well. */
export function transmitsSavedByStream(core: Core): number {
  return core.transmitLimit >> 1
}
