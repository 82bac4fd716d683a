import { freemem } from 'node:os'
import { linkLimits } from '@hearsay/memberlist/links'
import { capacityOf } from './runnable.ts'
import type { Choice, Scenario, Step } from './scenario.ts'

// Memory grows with the square of the number of members, since each one has a view of every other.
// These figures come from the peak memory of runs with 500 to 4,000 members, uncollected garbage
// included.

/** The memory of a Node process without any members. */
const BASE_BYTES = 120e6
/** The memory of one member with its engine, queues and counters. */
const BYTES_PER_MEMBER = 60e3
/**
 * The memory that a member needs for each peer: a row in its member table, a place in its probe
 * list, and queued messages.
 */
const BYTES_PER_PAIR = 50
/** The additional memory that the checkers use for each pair of members. */
const CHECKED_BYTES_PER_PAIR = 600
/**
 * The additional memory that links need in a run with a topic. One part grows with the number of
 * member pairs, and the other with the number of open links.
 */
const TOPIC_BYTES_PER_PAIR = 400
const BYTES_PER_LINK = 10e3

/** The memory that one run needs, including members that join later. */
export function estimatedBytes(scenario: Scenario): number {
  const { steps, checkers } = scenario
  const members = capacityOf(scenario)
  const isChecked = checkers === 'all' || checkers.length > 0
  const perPair = BYTES_PER_PAIR + (isChecked ? CHECKED_BYTES_PER_PAIR : 0)
  return (
    BASE_BYTES +
    members * BYTES_PER_MEMBER +
    members * members * perPair +
    topicBytes(steps, members)
  )
}

function topicBytes(steps: readonly Step[], members: number): number {
  let bytes = 0
  for (const step of steps) {
    if (step.do !== 'publish') continue
    const logged = ((step.bytes ?? 100) * linkLimits.logMs) / step.everyMs
    const ofEach = members * BYTES_PER_LINK + Math.min(logged, linkLimits.logBytes)
    bytes += sizeOf(step.who, members) * ofEach
  }
  return bytes === 0 ? 0 : bytes + members * members * TOPIC_BYTES_PER_PAIR
}

function sizeOf(choice: Choice, members: number): number {
  if (choice === 'all') return members
  if ('draw' in choice) return choice.draw
  return 'share' in choice ? choice.share * members : choice.length
}

/** Free memory, minus a reserve for the system. */
export function usableBytes(): number {
  const limit = process.constrainedMemory()
  // A limit of 0 or a huge number means that there is no limit.
  const bound = limit > 0 && limit < 2 ** 50 ? limit : Number.POSITIVE_INFINITY
  return Math.min(freemem(), bound) * 0.9
}
