import type { Settings } from '../../config.ts'
import { isHearsayIncarnation } from '../formulas.ts'
import type { Random } from '../random.ts'
import type { Members } from '../table/members.ts'
import type { NodeRecord } from '../table/registry.ts'

interface Cluster {
  readonly settings: Settings
  readonly members: Members
  readonly random: Random
  readonly self: number
  readonly now: number
}

export interface Absentee {
  readonly record: NodeRecord
  readonly incarnation: number
  readonly failedAt: number
  /** Whether the current roll call has yet to try this member. */
  isOnRoll: boolean
}

/** Members whose failures we noticed within this time of each other probably share an outage. */
const SAME_OUTAGE_MS = 300_000
/** The time that gossip gets to bring back the members that the first one is still in touch with. */
const SETTLE_MS = 5_000
/** The shortest average time between two attempts of all roll calls in the cluster. */
const PACE_MS = 500

const NEVER = Number.POSITIVE_INFINITY
const LONG_AGO = Number.NEGATIVE_INFINITY

/**
 * Fetches Go members back after an outage that has isolated each of them. A Go member never
 * reconnects, so each would otherwise wait for its own reconnect interval. Once a join of ours has
 * brought a failed member back, we try each Go member that failed at about the same time, once.
 *
 * - After an ordinary partition, the first join brings the whole other side back within
 *   `SETTLE_MS`, so the roll call sends nothing.
 * - Members that failed at another time are left out. Their addresses may have been reused, and a Go
 *   member logs a warning for each ping with another name.
 * - Every hearsay member may hold a roll call at the same time. So each one slows down in proportion
 *   to their number, and draws its own order.
 */
export class RollCall {
  /** When `next` is to be called. */
  dueAt = NEVER
  private readonly core: Cluster
  private readonly failed: ReadonlyMap<string, Absentee>
  /** When we last sent a join that was not part of a roll call. */
  private joinedAt = LONG_AGO
  private lastAttemptAt = LONG_AGO

  /** @param failed the failed members, from which the owner removes those that return */
  constructor(core: Cluster, failed: ReadonlyMap<string, Absentee>) {
    this.core = core
    this.failed = failed
  }

  joinSent(): void {
    const { now, settings } = this.core
    // If the joins of a roll call started another, each answer would repeat the failed attempts.
    const isCalling = this.dueAt !== NEVER || now - this.lastAttemptAt <= settings.tcpTimeoutMs
    if (!isCalling) this.joinedAt = now
  }

  /**
   * Starts a roll call if this is the first failed member to return just after a join of ours. The
   * whole cluster sees a member return, but only the member that fetched it tries the others.
   */
  memberReturned(returned: Absentee): void {
    const { now, settings } = this.core
    if (now - this.joinedAt > settings.tcpTimeoutMs) return
    this.joinedAt = LONG_AGO
    let isNeeded = false
    for (const member of this.failed.values()) {
      const isSameOutage = Math.abs(member.failedAt - returned.failedAt) <= SAME_OUTAGE_MS
      member.isOnRoll = isSameOutage && !isHearsayIncarnation(member.incarnation)
      isNeeded ||= member.isOnRoll
    }
    if (isNeeded) this.dueAt = now + SETTLE_MS + this.pauseMs()
  }

  /** Returns the member to try now, or undefined if the roll call is over. */
  next(): NodeRecord | undefined {
    const waiting = [...this.failed.values()].filter(({ isOnRoll }) => isOnRoll)
    this.dueAt = waiting.length > 1 ? this.core.now + this.pauseMs() : NEVER
    if (waiting.length === 0) return undefined
    const member = waiting[this.core.random('reconnect-target', waiting.length)]
    member.isOnRoll = false
    this.lastAttemptAt = this.core.now
    return member.record
  }

  private pauseMs(): number {
    const { members, self } = this.core
    let callers = 1
    members.forEach((slot) => {
      const isPeer = slot !== self && !members.isGone(slot)
      if (isPeer && isHearsayIncarnation(members.incarnation(slot))) callers++
    })
    return callers * PACE_MS
  }
}
