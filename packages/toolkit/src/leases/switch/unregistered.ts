// The voter's half of invariant 7, without I/O: it decides nothing while another member may hold a lease
// that only a coordinator knows. That is any user of a coordinator that is not `registered`.
import { STUCK_MS } from '../../runtime/member/messages.ts'

/** A block that is shorter never costs safety, however short the lease is. */
const SHORTEST_WAIT_MS = 10_000
const NEVER = Number.NEGATIVE_INFINITY
const FOR_EVER = Number.POSITIVE_INFINITY

/** Until when a member in each condition may renew at the coordinator alone, given the former value. */
const RENEWS_UNTIL = {
  running: () => FOR_EVER,
  blocked: (now: number, former = FOR_EVER) => Math.min(former, now - STUCK_MS),
  /** It may only be paused, so its leases have to run out. */
  failed: (now: number, former = FOR_EVER) => Math.min(former, now),
  /** A release before 0.5 says `switching` first, and registers its leases when it next renews them. */
  switching: (now: number, former = NEVER) => Math.min(former, now),
}

/** What is known of a member that relies on a coordinator alone. */
export interface Report {
  readonly condition: keyof typeof RENEWS_UNTIL
  readonly leaseMs: number
  /** How long a newcomer has to wait if gossip hides this member from it. */
  readonly newcomerMs: number
}

interface Member extends Report {
  readonly renewsUntil: number
  /** Gossip tells a newcomer nothing of a member that is suspected or has failed. */
  hiddenUntil: number
}

export class UnregisteredMembers {
  /** Bound: the members that gossip lists, or that failed within a lease. */
  private readonly byName = new Map<string, Member>()

  /** Without a report, the member is harmless or has ended. */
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

  /** Returns how long a newcomer has to wait for the member. */
  fail(now: number, name: string): number {
    const member = this.byName.get(name)
    if (member === undefined) return 0
    member.hiddenUntil = now + member.newcomerMs
    this.note(now, name, { ...member, condition: 'failed' })
    return member.newcomerMs
  }

  /** Names a member to wait for. One that only seems to have crashed may have woken, and be renewing. */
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

  /** How long a newcomer has to wait for the members that gossip hides from it. */
  newcomerWaitMs(now: number): number {
    const members = [...this.byName.values()]
    return Math.max(0, ...members.map((each) => Math.min(each.newcomerMs, each.hiddenUntil - now)))
  }
}

/** A member that stands still has to be able to hear of this voter's announcement before it goes on. */
function endOfWait({ leaseMs, renewsUntil }: Member, announcedAt: number): number {
  return Math.max(renewsUntil, announcedAt - STUCK_MS) + Math.max(leaseMs, SHORTEST_WAIT_MS)
}
