// While a deploy adds or removes the coordinator, a member may hold leases that only the
// coordinator knows. A process with no coordinator configured cannot see those leases, so it must
// win no claim or lease meanwhile (invariant 7 of docs/internals/leases.md). It waits until the
// member has registered them with the peers (the state `registered`), or until they have expired.
//
// This file tracks the members to wait for. It does no I/O.
import { STUCK_MS } from '../../runtime/member/messages.ts'

/**
 * The minimum wait for a member's leases to expire, even if the leases are shorter. It protects a
 * member whose event loop is blocked for less than this. That member resumes before a process with
 * no coordinator configured can take over its leases.
 */
const SHORTEST_WAIT_MS = 10_000
const NEVER = Number.NEGATIVE_INFINITY
const FOR_EVER = Number.POSITIVE_INFINITY

/**
 * Each function returns the last time at which a member in that condition may renew its leases at
 * the coordinator alone. The wait for those leases to expire starts no earlier than that time.
 * `former` is the previous result for the same member.
 */
const RENEWS_UNTIL = {
  running: () => FOR_EVER,
  blocked: (now: number, former = FOR_EVER) => Math.min(former, now - STUCK_MS),
  /**
   * We assume that a failed member renews nothing from now on. It may only be paused, though, so we
   * still wait for its leases to expire.
   */
  failed: (now: number, former = FOR_EVER) => Math.min(former, now),
}

/** The latest observation of a member whose leases the peers may not know. */
export interface Report {
  readonly condition: keyof typeof RENEWS_UNTIL
  readonly leaseMs: number
  /**
   * How long a new process must wait for this member's leases, if the member is suspected or
   * failed.
   */
  readonly newcomerMs: number
}

interface Member extends Report {
  readonly renewsUntil: number
  /**
   * Until when new processes must be told to wait for this member's leases. They cannot find that
   * out themselves, because gossip does not show them a suspected or failed member.
   */
  hiddenUntil: number
}

export class UnregisteredMembers {
  /**
   * The tracked members. The map is bounded by the members that gossip lists, plus the failed
   * members that this process or a new process may still have to wait for.
   */
  private readonly byName = new Map<string, Member>()

  /**
   * Records the latest observation of a member. If `report` is undefined, the member is no longer
   * tracked, because it has exited or holds no lease that only a coordinator knows.
   */
  note(now: number, name: string, report: Report | undefined): void {
    const { renewsUntil: former, hiddenUntil = NEVER } = this.byName.get(name) ?? {}
    if (report === undefined) return void this.byName.delete(name)
    const renewsUntil = RENEWS_UNTIL[report.condition](now, former)
    this.byName.set(name, { ...report, renewsUntil, hiddenUntil })
  }

  suspect(name: string, isSuspected: boolean): void {
    const member = this.byName.get(name)
    if (member !== undefined) member.hiddenUntil = isSuspected ? FOR_EVER : NEVER
  }

  /**
   * Records that a member has failed. Returns how long a new process with no coordinator configured
   * has to wait for that member's leases to expire.
   */
  fail(now: number, name: string): number {
    const member = this.byName.get(name)
    if (member === undefined) return 0
    member.hiddenUntil = now + member.newcomerMs
    this.note(now, name, { ...member, condition: 'failed' })
    return member.newcomerMs
  }

  /**
   * Returns the name of a member that this process must still wait for. That includes a member
   * whose crash is unconfirmed, because it may have resumed and be renewing its leases.
   */
  awaited(now: number, announcedAt: number, provisional: readonly string[]): string | undefined {
    for (const [name, member] of this.byName) {
      if (now < endOfWait(member, announcedAt) || provisional.includes(name)) return name
    }
    return undefined
  }

  sweep(now: number, announcedAt: number, provisional: readonly string[]): void {
    for (const [name, member] of this.byName) {
      if (member.condition !== 'failed' || provisional.includes(name)) continue
      if (now >= Math.max(endOfWait(member, announcedAt), member.hiddenUntil))
        this.byName.delete(name)
    }
  }

  /**
   * How long a new process with no coordinator configured has to wait for the leases of suspected
   * and failed members. It cannot work that out itself, because gossip does not tell it about those
   * members.
   */
  newcomerWaitMs(now: number): number {
    const members = [...this.byName.values()]
    return Math.max(0, ...members.map((each) => Math.min(each.newcomerMs, each.hiddenUntil - now)))
  }
}

/**
 * Returns the time at which a process with no coordinator configured may stop waiting for a
 * member's leases.
 *
 * `announcedAt` is when this process gossiped that it has no coordinator configured. A member that
 * stalled long before then still needs time to receive that news. So its stall counts as if it had
 * been detected at `announcedAt`, that is, as if it had begun `STUCK_MS` earlier.
 */
function endOfWait({ leaseMs, renewsUntil }: Member, announcedAt: number): number {
  return Math.max(renewsUntil, announcedAt - STUCK_MS) + Math.max(leaseMs, SHORTEST_WAIT_MS)
}
