import type { Host, Status } from './host.ts'

/** How long a process is waited for, counting only time in which this one was awake. */
const PATIENCE_MS = 10_000
/** Gossip calls a process stuck when it has been blocked for this long. */
const STUCK_AFTER_MS = 2_000
/** Waiting for a second step of this length could use up the patience, given that news is late. */
const LONG_STEP_MS = 3_500
/** If a process that has woken works in steps, gossip calls it stuck again within this time. */
const NEXT_STEP_MS = 3_000
/** After a longer gap between two inputs, what this process knows of the others is old news. */
const ASLEEP_MS = 1_500
/** The time for fresh news to arrive. */
const WAKING_MS = 1_000
/** A process that was heard this lately has not failed, and is about to refute that. */
const REFUTING_MS = 1_000
/** A link notices silence after 1 s or more, which makes 5 s. Gossip is sooner after lost packets. */
const UNREACHABLE_MS = 4_000
/** A process that leaves closes its links at most this long before it says goodbye. */
const GOODBYE_MS = 1_000
const MAX_DEPARTED = 1_000
/** How long a departure is remembered, unless it is that of an acceptor. */
const DEPARTED_MS = 600_000

interface Departure {
  readonly how: 'left' | 'failed'
  readonly at: number
  /** It had no link to this process while it left. */
  readonly wasCutOff: boolean
  /** The process itself has confirmed it. */
  hasEnded?: true
}

/**
 * Judges whether another process is gone or only slow. Invariants are those of docs/internals/leases.md.
 * There are three degrees of "gone". Each implies those below it, and allows more:
 *
 * - `hasEnded`: its own `bye` has confirmed gossip's goodbye. Its leases are freed at once (invariant 6).
 * - `isLost`: gossip says that it has failed or left, and its link has been silent for 4 s or a new
 *   process has its name. Or it has been blocked or unlisted for 10 s. A recovery may go on without
 *   its vote (invariant 3).
 * - `isOverdue`: no link has reached it for 10 s. It still counts for every majority (invariant 1), but
 *   the next epoch drops it as an acceptor, and a proposer may stop waiting for its answer.
 *
 * The 10 s count only time in which this process was awake, because after its own stall every other
 * process looks silent. `handoverOf` says where the claims of a departed process are. `blockOf`,
 * `stepsFit` and `wasSilentBeforeStall` describe a process that is slow.
 */
export class PeerLiveness {
  private readonly host: Host
  /** Since when a process has been anything but `up`. */
  private readonly silentSince = new Map<string, number>()
  /** Since when it has been `stuck` or `absent`. A cut link does not count here. */
  private readonly downSince = new Map<string, number>()
  /** The processes that were stuck within `NEXT_STEP_MS`, and the longest step of that series. */
  private readonly stuck = new Map<string, { readonly at: number; readonly longestMs: number }>()
  /** The processes that sent a message within `REFUTING_MS`. */
  private readonly heardAt = new Map<string, number>()
  private readonly departed = new Map<string, Departure>()
  private ranAt: number
  private wokeAt = Number.NEGATIVE_INFINITY
  private sleptMs = 0

  constructor(host: Host) {
    this.host = host
    this.ranAt = host.holderNow()
  }

  /** This process has just stood still, so its view of the others may be out of date. */
  get isWaking(): boolean {
    return this.host.now() < this.wokeAt + WAKING_MS
  }

  /** How long this process stood still, if it has only just woken. */
  get stalledMs(): number {
    return this.isWaking ? this.sleptMs : 0
  }

  /** Is called before each input. Returns how long this process has stood still. */
  run(): number {
    const now = this.host.holderNow()
    const gapMs = now - this.ranAt
    this.ranAt = now
    if (gapMs > ASLEEP_MS) {
      this.wokeAt = this.host.now()
      this.sleptMs = gapMs
    }
    return gapMs
  }

  /** Looks at these processes, and forgets all others. */
  observe(ids: ReadonlySet<string>): void {
    const now = this.host.now()
    const track = (times: Map<string, number>, id: string, since: number | false): void => {
      if (since === false) times.delete(id)
      else if (!times.has(id)) times.set(id, since)
    }
    for (const id of ids) {
      const status = this.host.statusOf(id)
      track(this.silentSince, id, status !== 'up' && now)
      track(this.downSince, id, isDown(status) && now - (status === 'stuck' ? STUCK_AFTER_MS : 0))
      if (status !== 'stuck') continue
      const stepMs = now - Math.max(this.downSince.get(id) ?? now, this.wokeAt)
      this.stuck.set(id, { at: now, longestMs: Math.max(stepMs, this.longestStepOf(id)) })
    }
    for (const times of [this.silentSince, this.downSince]) {
      for (const id of times.keys()) if (!ids.has(id)) times.delete(id)
    }
    for (const [id, at] of this.heardAt) if (now - at >= REFUTING_MS) this.heardAt.delete(id)
    for (const [id, { at }] of this.stuck) if (now - at >= NEXT_STEP_MS) this.stuck.delete(id)
  }

  /** A message shows that its sender runs, whatever gossip says. */
  heard(id: string): void {
    this.silentSince.delete(id)
    this.downSince.delete(id)
    this.heardAt.set(id, this.host.now())
  }

  /** @param isReplaced another process has its name, so it is not merely cut off */
  depart(id: string, how: 'left' | 'failed', isReplaced = false): void {
    const { departed } = this
    const at = this.host.now()
    const silentMs = at - Math.max(this.silentSince.get(id) ?? at, this.wokeAt)
    // A blocked process is silent too, but its links work, and carry its claims when it leaves.
    const wasCutOff = how === 'left' && silentMs >= GOODBYE_MS && !this.stuck.has(id)
    // The first goodbye stands. A later verdict would count the silence since then as a cut link.
    if (departed.get(id)?.how !== 'left')
      departed.set(id, { ...departed.get(id), how, at, wasCutOff })
    if (isReplaced) this.silentSince.set(id, at - Math.max(silentMs, UNREACHABLE_MS))
    const [first] = departed.keys()
    if (departed.size > MAX_DEPARTED && first !== undefined) departed.delete(first)
  }

  /** The process itself has confirmed its goodbye. */
  end(id: string): void {
    const departure = this.departed.get(id)
    if (departure !== undefined) departure.hasEnded = true
  }

  /** If gossip lists it and links reach it well after a goodbye, that was the goodbye of a namesake. */
  noteListed(id: string): void {
    const departure = this.departed.get(id)
    if (departure?.how !== 'left' || this.host.statusOf(id) !== 'up') return
    const sinceMs = this.host.now() - Math.max(departure.at, this.wokeAt)
    if (sinceMs >= UNREACHABLE_MS) this.departed.delete(id)
  }

  /**
   * Another process has seen this one leave. If gossip does not list the leaver here, our own count of
   * its silence says nothing about its links, so the witness's `wasCutOff` replaces ours.
   */
  hearOfGoodbye(id: string, wasCutOff: boolean): void {
    if (this.departed.get(id)?.how === 'left' || this.hasEnded(id)) return
    this.depart(id, 'left')
    const status = this.host.statusOf(id)
    if (status === 'up' || (status !== 'absent' && !wasCutOff)) return
    this.departed.set(id, { how: 'left', at: this.host.now(), wasCutOff })
  }

  sweep(): void {
    const before = this.host.now() - DEPARTED_MS
    for (const [id, { at }] of this.departed) {
      if (at < before && !this.silentSince.has(id)) this.departed.delete(id)
    }
  }

  /** It was running behind a split after all, so gossip gets the time to find it again. */
  revive(id: string): void {
    if (this.hasEnded(id) || !this.departed.delete(id)) return
    this.silentSince.delete(id)
    this.downSince.delete(id)
  }

  /** The processes that have gone without a confirmed goodbye, and may be running behind a split. */
  get failed(): string[] {
    return [...this.departed.keys()].filter(
      (id) => !this.hasEnded(id) && this.host.statusOf(id) === 'absent',
    )
  }

  /**
   * Invariant 6: gossip's goodbye is not enough. It names no instance, so an old one could free the
   * leases of a running process with the same name.
   */
  hasEnded(id: string): boolean {
    return this.departed.get(id)?.hasEnded === true
  }

  /** Invariant 1: a cut link is never enough, or the processes at both ends of it would recover. */
  isLost(id: string): boolean {
    if (this.hasEnded(id)) return true
    const status = this.host.statusOf(id)
    const departure = this.departed.get(id)
    if (status !== 'absent' || departure === undefined) {
      return isDown(status) && this.hasLasted(this.downSince.get(id))
    }
    // Invariant 3: gossip's verdict may be false. It is out of date if we have just woken, and about
    // to be refuted if the process has just sent a message.
    if (this.isWaking || this.heardAt.has(id)) return false
    // The link has to be silent too, or an outage of under 5 s could cause a recovery. A goodbye
    // follows no suspicion that the process could have refuted, so only silence after it counts.
    const from = departure.how === 'left' ? departure.at : Number.NEGATIVE_INFINITY
    return this.host.now() - Math.max(this.silentSince.get(id) ?? from, from) >= UNREACHABLE_MS
  }

  /** For progress: one process behind a firewall must not hold up the others for ever. */
  isOverdue(id: string): boolean {
    return this.isLost(id) || this.hasLasted(this.silentSince.get(id))
  }

  /**
   * An acceptor that leaves hands its claims over, or warns itself: `done`. Without a link to us, it
   * may have given them to a process that we cannot reach: `elsewhere`. Taking that for `done` would
   * lose claims without the warning of invariant 3.
   */
  handoverOf(id: string): 'done' | 'elsewhere' | 'none' {
    if (this.departed.get(id)?.wasCutOff) return 'elsewhere'
    return this.hasEnded(id) ? 'done' : 'none'
  }

  /**
   * `recent`: it is blocked, or may be only between two steps, so it would be a slow acceptor.
   * `long`: it is in a step of `LONG_STEP_MS` or more. Neither matters for safety.
   */
  blockOf(id: string): 'long' | 'recent' | 'none' {
    const isStuck = this.host.statusOf(id) === 'stuck'
    if (isStuck && this.hasLasted(this.downSince.get(id), LONG_STEP_MS)) return 'long'
    return this.stuck.has(id) ? 'recent' : 'none'
  }

  /**
   * Whether two of its recent steps, which a renewal needs, fit into this time. Each must also be too
   * short for it to count as lost, or it would cause a recovery in every step as an acceptor.
   */
  stepsFit(id: string, durationMs: number): boolean {
    return this.longestStepOf(id) < Math.min(durationMs / 2, PATIENCE_MS)
  }

  /** It was out of reach even before this process last stood still, so that stall is not the cause. */
  wasSilentBeforeStall(id: string): boolean {
    return (this.silentSince.get(id) ?? this.wokeAt) < this.wokeAt
  }

  private longestStepOf(id: string): number {
    return this.stuck.get(id)?.longestMs ?? 0
  }

  private hasLasted(since: number | undefined, durationMs = PATIENCE_MS): boolean {
    return since !== undefined && this.host.now() - Math.max(since, this.wokeAt) >= durationMs
  }
}

/** An acceptor can be absent because gossip has not told us of it yet, so that takes time too. */
function isDown(status: Status): boolean {
  return status === 'stuck' || status === 'absent'
}
