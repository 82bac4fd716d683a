import type { Core } from '../core.ts'
import { gossipRoundsNeeded } from '../formulas.ts'
import { isProven, type Source } from '../packets/source.ts'

/**
 * The queue counts as congested only if emptying it takes more gossip rounds than this (5 s on a
 * LAN).
 */
const CONGESTED_ROUNDS = 25

/**
 * Whether more membership messages are queued than gossip can deliver soon, as when a thousand
 * members join at once or a partition heals. Every member would then send a thousand alive messages
 * a dozen times or more, mostly to members that already have them. A push/pull carries the same
 * information in fewer messages. So while the queue is congested, we differ from Go:
 *
 * - Each round sends membership messages to only one member. User messages still go to the usual
 *   number of members.
 * - A duplicate alive message from another member saves us transmissions of that message.
 * - A new member that we learn of over TCP is not queued at all, unless push/pulls are off.
 * - Each round makes sure that a push/pull is due soon (`Sync.hurry`). So one more push/pull runs
 *   after the last congested round, and delivers whatever the reduced gossip has missed.
 *
 * Without congestion, every message is sent the full number of times, so that it very likely
 * reaches every member.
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
  const rounds = gossipRoundsNeeded(membership.bytes, transmitLimit, gossipNodes, udpBufferSize)
  return rounds > CONGESTED_ROUNDS
}

/** Whether push/pulls will spread a new member sooner than gossip could. */
export function spreadsByPushPull(core: Core): boolean {
  return core.settings.pushPullIntervalMs > 0 && isCongested(core)
}

/**
 * While the gossip queue is congested, we send a queued message fewer times if another member sends
 * us the same message. Returns how many transmissions each such duplicate saves.
 *
 * A duplicate in a packet saves one transmission, and a duplicate in a push/pull saves a quarter of
 * `transmitLimit`. A push/pull comes from a random peer, so a duplicate there suggests that the
 * message has already spread widely.
 */
export function transmitsSavedByDuplicate(core: Core, source: Source): number {
  return isProven(source) ? core.transmitLimit >> 2 : 1
}

/**
 * While the gossip queue is congested, we send an update fewer times if it arrived over TCP,
 * because the peer that sent it gossips it too. Returns how many transmissions that saves.
 */
export function transmitsSavedByStream(core: Core): number {
  return core.transmitLimit >> 1
}
