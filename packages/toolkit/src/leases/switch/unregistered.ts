// Tracks the members that a process without a coordinator must wait for, while a deploy adds or
// removes the coordinator. This file does no I/O. To uphold invariant 7 of
// docs/internals/leases.md, such a process wins no claim or lease while another member may hold a
// lease that only a coordinator knows. That applies to every member with a coordinator that has not
// registered its leases with the peers (the state `registered`).
import { STUCK_MS } from '../../runtime/member/messages.ts'

/**
 * The minimum time that a process without a coordinator waits for a member's leases to expire. So a
 * member that is blocked for less than this never endangers safety, however short its lease is.
 */
const SHORTEST_WAIT_MS = 10_000
const NEVER = Number.NEGATIVE_INFINITY
const FOR_EVER = Number.POSITIVE_INFINITY

/**
 * For each condition that a member can be in, computes the latest time at which that member may
 * renew a lease that only the coordinator knows. The wait for its leases to expire is measured from
 * that time. `former` is the previously computed time.
 */
const RENEWS_UNTIL = {
  running: () => FOR_EVER,
  blocked: (now: number, former = FOR_EVER) => Math.min(former, now - STUCK_MS),
  /** A failed member may only be paused, so its leases still have to expire. */
  failed: (now: number, former = FOR_EVER) => Math.min(former, now),
  /**
   * A member of a release before 0.5 reports `switching` before it has registered its leases with
   * the peers. But its next renewal will register them, so from now on it extends no lease that
   * only the coordinator knows.
   */
  switching: (now: number, former = NEVER) => Math.min(former, now),
}

/**
 * What this process has observed about a member that may hold leases that only a coordinator knows.
 */
export interface Report {
  readonly condition: keyof typeof RENEWS_UNTIL
  readonly leaseMs: number
  /**
   * How long a new process has to wait for this member if gossip does not tell it about the member.
   */
  readonly newcomerMs: number
}

interface Member extends Report {
  readonly renewsUntil: number
  /**
   * Until when new processes must be told about this member. Gossip does not tell them about a
   * member that is suspected or has failed.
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
   * Records that a member has failed. Returns how long a new process without a coordinator has to
   * wait for that member's leases to expire.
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
   * How long a new process without a coordinator has to wait for the leases of suspected and failed
   * members. It cannot work that out itself, because gossip does not tell it about those members.
   */
  newcomerWaitMs(now: number): number {
    const members = [...this.byName.values()]
    return Math.max(0, ...members.map((each) => Math.min(each.newcomerMs, each.hiddenUntil - now)))
  }
}

/**
 * Returns the time at which a process without a coordinator may stop waiting for a member's leases
 * to expire. The wait starts at the member's last possible renewal, but no earlier than `STUCK_MS`
 * before this process announced that it has no coordinator. So a member that was stalled has time
 * to receive that announcement.
 */
function endOfWait({ leaseMs, renewsUntil }: Member, announcedAt: number): number {
  return Math.max(renewsUntil, announcedAt - STUCK_MS) + Math.max(leaseMs, SHORTEST_WAIT_MS)
}
