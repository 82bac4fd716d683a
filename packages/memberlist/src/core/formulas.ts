/**
 * The formulas of the protocol, as pure functions. Their tests have tables of expected values. All
 * times are in milliseconds.
 */

/** How many times each broadcast is sent: multiplier × ⌈log10(n + 1)⌉. Go: `retransmitLimit`. */
export function retransmitLimit(multiplier: number, members: number): number {
  return multiplier * Math.ceil(Math.log10(members + 1))
}

/** How many gossip rounds it takes to send `bytes` of queued messages `transmits` times each. */
export function gossipRoundsNeeded(
  bytes: number,
  transmits: number,
  gossipNodes: number,
  packetBytes: number,
): number {
  return (bytes * transmits) / (gossipNodes * packetBytes)
}

/**
 * The minimum suspicion timeout: multiplier × max(1, log10 n) × probe interval, with the logarithm
 * truncated to three decimals. Go: `suspicionTimeout`.
 */
export function suspicionTimeoutMs(
  multiplier: number,
  members: number,
  probeIntervalMs: number,
): number {
  const scale = Math.max(1, Math.log10(Math.max(1, members)))
  return (multiplier * Math.trunc(scale * 1_000) * probeIntervalMs) / 1_000
}

/**
 * How many confirmations bring a suspicion's timeout down to its minimum. Go's `suspectNode`
 * expects `multiplier` minus 2. Every member except the accuser and the suspect can confirm. If the
 * cluster is too small to provide Go's number, the result is 0, as in Go.
 * @param min raises Go's number to this, but not beyond the number of members that can confirm
 */
export function expectedConfirmations(multiplier: number, members: number, min: number): number {
  const others = Math.max(0, members - 2)
  const wanted = Math.max(multiplier - 2, Math.min(min, others))
  return others < wanted ? 0 : wanted
}

/**
 * The total timeout of a suspicion, given its confirmations so far. It falls from max to min by
 * log(c + 1) / log(k + 1) (Lifeguard, section IV-B). This equals Go's `remainingSuspicionTime` plus
 * the elapsed time.
 */
export function suspicionLengthMs(
  confirmations: number,
  expected: number,
  minMs: number,
  maxMs: number,
): number {
  if (expected < 1) return minMs
  const share = Math.log(confirmations + 1) / Math.log(expected + 1)
  // Calculate in seconds, as Go does, so that results near a whole millisecond round the same way.
  const seconds = maxMs / 1_000 - share * (maxMs / 1_000 - minMs / 1_000)
  return Math.max(minMs, Math.floor(1_000 * seconds))
}

/** Stretches the push/pull interval above 32 members, to limit the load. Go: `pushPullScale`. */
export function pushPullIntervalMs(intervalMs: number, members: number): number {
  if (members <= 32) return intervalMs
  return intervalMs * (Math.ceil(Math.log2(members) - 5) + 1)
}

/**
 * Every incarnation up to this value, half of the 32-bit range, is accepted as plausible. A
 * member's first incarnation is the number of seconds since 2020, which is below this value.
 */
const HONEST_INCARNATION = 2 ** 31

/**
 * The highest incarnation that we accept for a new member if the message came over TCP. In a
 * message about ourselves, we accept `maxIncarnationJump` more. There is no limit for another
 * member if the TCP connection is with that member's own host.
 *
 * The limit is higher than for UDP, so that an attacker cannot lock out an honest member. Suppose
 * that a forged accusation uses the highest plausible incarnation. The member refutes it with the
 * next one. Peers that missed the accusation reject that incarnation over UDP, but can still learn
 * it over TCP, where the source cannot be forged.
 */
export const MAX_STREAM_INCARNATION = 3 * 2 ** 30

/**
 * Whether an honest member could have reached the claimed incarnation from the known one. The lower
 * half of the range is always plausible, and the upper half only in steps of `maxJump`. Go accepts
 * any value, so there one forged message with the highest incarnation leaves a member dead forever,
 * unable to refute.
 */
export function isPlausibleIncarnation(claimed: number, known: number, maxJump: number): boolean {
  return claimed <= Math.max(known, HONEST_INCARNATION) + maxJump
}

const EPOCH_2020_SECONDS = 1_577_836_800

/**
 * The incarnation of a member that starts now, which is the number of seconds since 2020. A
 * restarted member thus normally has a higher incarnation than its previous instance (until 2088).
 * Go starts at 1, so a restarted Go member must first receive and refute the news of its own death.
 * @param wallClockMs milliseconds since the epoch
 */
export function initialIncarnation(wallClockMs: number): number {
  const seconds = Math.floor(wallClockMs / 1_000) - EPOCH_2020_SECONDS
  return Math.min(Math.max(1, seconds), HONEST_INCARNATION - 1)
}

/**
 * Whether a member with this incarnation runs hearsay. Go counts up from 1, and never gets near
 * `initialIncarnation`, which has been above this number since 2023.
 */
export function isHearsayIncarnation(incarnation: number): boolean {
  return incarnation >= 100_000_000
}

/** If a timer is overdue by more than this, the driver reads the sockets before handling it. */
const DRAIN_AFTER_MS = 50

/**
 * Decides how the driver handles a timer that is `latenessMs` overdue:
 *
 * - `fire`: handle the timer as usual.
 * - `drain`: read the sockets first, since the ack that the timer waits for may have arrived.
 * - `stalled`: the process was paused. Read the sockets, call `Engine.stalled`, and then fire all
 *   overdue timers.
 */
export function judgeLateness(
  latenessMs: number,
  latenessThresholdMs: number,
): 'fire' | 'drain' | 'stalled' {
  if (latenessMs <= DRAIN_AFTER_MS) return 'fire'
  return latenessMs <= latenessThresholdMs ? 'drain' : 'stalled'
}
