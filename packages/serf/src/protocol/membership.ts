import { serfLimits } from '../limits.ts'
import type { Address, Intent } from '../wire/messages.ts'
import type { State } from '../wire/state.ts'
import type { Tags } from '../wire/tags.ts'

const EARLY_INTENT_MS = 5 * 60_000

/** A snapshot of a Serf member, which does not change later. */
export interface SerfMember extends Address {
  readonly tags: Tags
  readonly status: 'alive' | 'leaving' | 'left' | 'failed'
}

export type MemberEventType = `member-${'join' | 'update' | 'leave' | 'failed' | 'reap'}`

interface Entry {
  member: SerfMember
  /** The Lamport time of the latest intent (join or leave message) about this member. */
  time: number
  /** Whether to forget the member as soon as it has left. */
  prune: boolean
}

/**
 * Derives each member's status from memberlist's reports and from intents, the messages with which
 * members announce a join or a leave. "Gone" means that memberlist reported a failure or a leave.
 *
 *     alive ── leave intent ──▶ leaving ── gone ──────────▶ left
 *           ◀── join intent ───
 *     alive ── gone ──────────▶ failed ─── leave intent ──▶ left
 *
 * If memberlist reported a leave, the member skips `failed` and becomes `left` at once.
 */
export class SerfMembership {
  private readonly entries = new Map<string, Entry>()
  /** When each failed or left member departed, by name, oldest first. */
  private readonly departed = new Map<string, number>()
  /**
   * Intents (join and leave messages) about members that memberlist has not reported yet, by name,
   * oldest first.
   */
  private readonly early = new Map<string, { readonly intent: Intent; readonly at: number }>()
  private readonly changed: (type: MemberEventType, member: SerfMember) => void

  constructor(changed: (type: MemberEventType, member: SerfMember) => void) {
    this.changed = changed
  }

  get all(): SerfMember[] {
    return Array.from(this.entries.values(), ({ member }) => member)
  }

  get(name: string): SerfMember | undefined {
    return this.entries.get(name)?.member
  }

  timeOf(name: string): number {
    return this.entries.get(name)?.time ?? this.early.get(name)?.intent.time ?? 0
  }

  state(): Pick<State, 'intentTimes' | 'left'> {
    return {
      intentTimes: new Map(Array.from(this.entries, ([name, { time }]) => [name, time])),
      left: new Set(this.all.flatMap(({ name, status }) => (status === 'left' ? name : []))),
    }
  }

  /** Records that memberlist has reported a member as new, returned or changed. */
  present(node: Omit<SerfMember, 'status'>): void {
    const { name } = node
    const known = this.entries.get(name)
    if (known !== undefined && !this.departed.delete(name)) {
      const before = known.member
      known.member = { ...node, status: before.status }
      if (JSON.stringify(before) !== JSON.stringify(known.member))
        this.changed('member-update', known.member)
      return
    }
    const status = this.early.get(name)?.intent.type === 'leave' ? 'leaving' : 'alive'
    const member: SerfMember = { ...node, status }
    this.entries.set(name, { member, time: this.timeOf(name), prune: false })
    this.early.delete(name)
    this.changed('member-join', member)
  }

  /**
   * Records that memberlist has reported a member as failed or left. Unlike Serf, we accept
   * memberlist's report of a leave even if the member's leave intent was lost.
   */
  gone(now: number, name: string, hasLeft: boolean): void {
    const entry = this.entries.get(name)
    if (entry === undefined) return
    const before = entry.member.status
    const status = hasLeft || before === 'leaving' ? 'left' : 'failed'
    if (before === 'left' || before === status) return
    entry.member = { ...entry.member, status }
    if (!this.departed.has(name)) this.departed.set(name, now)
    this.changed(status === 'left' ? 'member-leave' : 'member-failed', entry.member)
    if (entry.prune) this.reap(name)
    const [oldest] = this.departed.keys()
    if (this.departed.size > serfLimits.departedMembers) this.reap(oldest)
  }

  /**
   * Applies a join or leave intent. Returns false if we already have an intent about that member
   * with the same or a later time.
   */
  apply(now: number, intent: Intent): boolean {
    const { type, name, time } = intent
    if (time <= this.timeOf(name)) return false
    const entry = this.entries.get(name)
    if (entry === undefined) {
      this.early.delete(name)
      const [oldest] = this.early.set(name, { intent, at: now }).keys()
      if (this.early.size > serfLimits.earlyIntents) this.early.delete(oldest)
      return true
    }
    entry.time = time
    entry.prune = type === 'leave' && intent.prune
    if (!this.departed.has(name)) {
      entry.member = { ...entry.member, status: type === 'join' ? 'alive' : 'leaving' }
    } else if (type === 'leave') {
      this.gone(now, name, true)
      if (entry.prune) this.reap(name)
    }
    return true
  }

  expire(now: number, reapAfterMs: number): void {
    for (const [name, at] of this.departed) if (now - at >= reapAfterMs) this.reap(name)
    for (const [name, { at }] of this.early)
      if (now - at >= EARLY_INTENT_MS) this.early.delete(name)
  }

  private reap(name: string): void {
    const member = this.get(name)
    this.entries.delete(name)
    this.departed.delete(name)
    if (member !== undefined) this.changed('member-reap', member)
  }
}
