import type { Host, Status } from './host.ts'

/**
 * How long we wait for a process that is blocked, unreachable or missing from gossip, before a new
 * epoch may begin without its reply. The wait starts again whenever this process has stalled.
 */
const TIMEOUT_MS = 10_000
/** Gossip reports a process as stuck once its event loop has been blocked for this long. */
const STUCK_AFTER_MS = 2_000
/**
 * An event loop block counts as long once it has lasted this long. A process with such blocks may
 * answer only one request between two of them. Waiting for two replies could then exceed
 * `TIMEOUT_MS`, especially as gossip reports each block late. So the proposer of a new epoch tries
 * to get by with one reply.
 */
const LONG_STEP_MS = 3_500
/**
 * How long we remember that a process had blocked its event loop. A process that blocks repeatedly
 * is expected to be reported as stuck again within this time.
 */
const NEXT_STEP_MS = 3_000
/**
 * If more than this time passes between two inputs of the state machine, this process was stalled,
 * and its view of the other processes is out of date.
 */
const ASLEEP_MS = 1_500
/** How long after a stall it takes for up-to-date membership information to arrive. */
const WAKING_MS = 1_000
/**
 * For this long after a process has sent us a message, we distrust gossip's report that it has
 * failed or left. The process was just running, and may be about to refute the report.
 */
const REFUTING_MS = 1_000
/**
 * Gossip can wrongly declare a process failed when packets are dropped. So we treat a departed
 * process as gone only once its link has also been down for this long. Detecting a broken link
 * takes at least 1 s more, so an outage of under 5 s is never enough.
 */
const UNREACHABLE_MS = 4_000
/**
 * Tells a broken link from one that a leaving process closed on purpose. A leaving process closes
 * its links just before gossip reports that it has left. If the link went down at least this long
 * before the report, we assume that it broke.
 */
const GOODBYE_MS = 1_000
const MAX_DEPARTED = 1_000
/**
 * How long we normally remember that a process has left or failed. The record is kept longer if the
 * process was an acceptor of an epoch whose state may still be needed. It is dropped earlier if
 * there are more than `MAX_DEPARTED` records.
 */
const DEPARTED_MS = 600_000

interface Departure {
  readonly how: 'left' | 'failed'
  readonly at: number
  /** True if the departed process had no link to this process while it was leaving. */
  readonly wasCutOff: boolean
  /** True if the process itself has sent a `bye` message, which confirms that it has left. */
  hasEnded?: true
}

/**
 * Decides whether another process is gone or only slow. The numbered invariants are those of
 * docs/internals/leases.md. There are three degrees of "gone", listed from the most certain to the
 * least certain. Each implies those that follow it.
 *
 * `hasEnded`: gossip says that the process has left, and its own `bye` message has confirmed that.
 * Its leases are freed at once (invariant 6).
 *
 * `isLost`: a new epoch may begin without the process, even if no majority remains (invariant 3). A
 * process is lost if gossip says that it has failed or left, and either its link has been silent
 * for 4 s or a new process has its name. It is also lost if it has been blocked, or missing from
 * gossip, for 10 s.
 *
 * `isOverdue`: the process has been unresponsive for 10 s. It still counts for every majority
 * (invariant 1), but the next epoch drops it as an acceptor, and a proposer may stop waiting for
 * its reply.
 *
 * The 10 s start again after a stall of this process, because every other process then looks
 * silent. In this class, a "step" is one period in which a process blocks its event loop.
 */
export class PeerLiveness {
  private readonly host: Host
  /** When each process that is not `up` became unresponsive. */
  private readonly silentSince = new Map<string, number>()
  /**
   * When each process became `stuck` or `absent`. A process that is only `unreachable` has no
   * entry.
   */
  private readonly downSince = new Map<string, number>()
  /**
   * The processes that were stuck within the last `NEXT_STEP_MS`, each with the longest block in
   * its current series of blocks.
   */
  private readonly stuck = new Map<string, { readonly at: number; readonly longestMs: number }>()
  /** The processes that sent a message within the last `REFUTING_MS`. */
  private readonly heardAt = new Map<string, number>()
  private readonly departed = new Map<string, Departure>()
  private ranAt: number
  private wokeAt = Number.NEGATIVE_INFINITY
  private sleptMs = 0

  constructor(host: Host) {
    this.host = host
    this.ranAt = host.holderNow()
  }

  /**
   * Whether this process has just resumed after a stall, so that its view of the other processes
   * may be out of date.
   */
  get isWaking(): boolean {
    return this.host.now() < this.wokeAt + WAKING_MS
  }

  /** How long this process was stalled if it has just resumed, and otherwise 0. */
  get stalledMs(): number {
    return this.isWaking ? this.sleptMs : 0
  }

  /**
   * Call this before each input of the state machine. Returns the time since the previous input,
   * which is long after a stall.
   */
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

  /**
   * Records the current status of the given processes, and stops timing the silence of all others.
   */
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

  /**
   * Records a message from a process. It proves that the sender is running, whatever gossip says.
   */
  heard(id: string): void {
    this.silentSince.delete(id)
    this.downSince.delete(id)
    this.heardAt.set(id, this.host.now())
  }

  /**
   * Records that gossip reports a process as left or failed.
   * @param isReplaced true if another process now has its name, so that it cannot merely be cut off
   */
  depart(id: string, how: 'left' | 'failed', isReplaced = false): void {
    const { departed } = this
    const at = this.host.now()
    const silentMs = at - Math.max(this.silentSince.get(id) ?? at, this.wokeAt)
    // A process whose event loop is blocked does not answer either, but it is not cut off. Its
    // links work, so it can still hand its claims over to us when it leaves.
    const wasCutOff = how === 'left' && silentMs >= GOODBYE_MS && !this.stuck.has(id)
    // If the process is already recorded as left, keep that record. Its link has been down since it
    // left, and recomputing `wasCutOff` now would mistake that for a broken link.
    if (departed.get(id)?.how !== 'left')
      departed.set(id, { ...departed.get(id), how, at, wasCutOff })
    if (isReplaced) this.silentSince.set(id, at - Math.max(silentMs, UNREACHABLE_MS))
    const [first] = departed.keys()
    if (departed.size > MAX_DEPARTED && first !== undefined) departed.delete(first)
  }

  /**
   * Records that a process has confirmed its exit with a `bye` message, to us or to another
   * process. Does nothing unless its departure is already recorded.
   */
  end(id: string): void {
    const departure = this.departed.get(id)
    if (departure !== undefined) departure.hasEnded = true
  }

  /**
   * Forgets a report that a process has left if, `UNREACHABLE_MS` later, gossip still lists the
   * process and its link still works. The report must then have been about an earlier process with
   * the same name.
   */
  noteListed(id: string): void {
    const departure = this.departed.get(id)
    if (departure?.how !== 'left' || this.host.statusOf(id) !== 'up') return
    const sinceMs = this.host.now() - Math.max(departure.at, this.wokeAt)
    if (sinceMs >= UNREACHABLE_MS) this.departed.delete(id)
  }

  /**
   * Records another process's report that process `id` has left.
   * @param wasCutOff whether the reporter had no link to `id` when it left. If `id` is up, we
   * ignore this and judge from our own link. If our gossip does not list `id`, we adopt the
   * reporter's value. If `id` is unreachable or stuck, we adopt the value only if it is true.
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

  /**
   * Forgets the departure of a process that turns out to have been running behind a network split.
   * Its timers restart, so that gossip has time to find it again.
   */
  revive(id: string): void {
    if (this.hasEnded(id) || !this.departed.delete(id)) return
    this.silentSince.delete(id)
    this.downSince.delete(id)
  }

  /**
   * The processes that gossip has removed, but that have not confirmed their exit with a `bye`
   * message. They may still be running on the other side of a network split.
   */
  get failed(): string[] {
    return [...this.departed.keys()].filter(
      (id) => !this.hasEnded(id) && this.host.statusOf(id) === 'absent',
    )
  }

  /**
   * Whether the process has confirmed with its own `bye` message that it has left. Only then may
   * its leases be freed before they expire (invariant 6 of docs/internals/leases.md). Gossip's
   * report that it left is not enough. That report has no instance id, so an old one could free the
   * leases of a running process with the same name.
   */
  hasEnded(id: string): boolean {
    return this.departed.get(id)?.hasEnded === true
  }

  /**
   * Whether we treat the process `id` as gone. A new epoch may then begin without it, even if no
   * majority of the acceptors remains (a recovery). A broken link alone is never enough (invariant
   * 1 of docs/internals/leases.md). Otherwise the processes at both ends of the link would each
   * start a recovery.
   */
  isLost(id: string): boolean {
    if (this.hasEnded(id)) return true
    const status = this.host.statusOf(id)
    const departure = this.departed.get(id)
    if (status !== 'absent' || departure === undefined) {
      return isDown(status) && this.hasLasted(this.downSince.get(id))
    }
    // Do not treat the process as gone while gossip's report of its departure may be wrong
    // (invariant 3 of docs/internals/leases.md). The report may be out of date if we have just
    // resumed from a stall. And a process that has just sent us a message may be about to refute
    // the report.
    if (this.isWaking || this.heardAt.has(id)) return false
    // Also require that the link has been down for `UNREACHABLE_MS`. Otherwise an outage of under
    // five seconds could start a new epoch without a majority. For a report that the process has
    // left, start counting no earlier than the report, so that the process can refute it. A failed
    // process needs no such extra time, because it could already refute the suspicion.
    const from = departure.how === 'left' ? departure.at : Number.NEGATIVE_INFINITY
    return this.host.now() - Math.max(this.silentSince.get(id) ?? from, from) >= UNREACHABLE_MS
  }

  /**
   * Whether to stop waiting for a process's reply: `isLost` is true, or the process has been
   * unresponsive for `TIMEOUT_MS`. One process behind a firewall must not block the other
   * processes forever.
   */
  isOverdue(id: string): boolean {
    return this.isLost(id) || this.hasLasted(this.silentSince.get(id))
  }

  /**
   * Says what happened to the claims that a departed acceptor stored. `done`: it left normally, so
   * it has handed them over or logged a warning itself. `elsewhere`: it left without a link to us,
   * and may have given them to a process that we cannot reach. `none`: no handover is known.
   * Treating `elsewhere` as `done` would lose claims without a warning.
   */
  handoverOf(id: string): 'done' | 'elsewhere' | 'none' {
    if (this.departed.get(id)?.wasCutOff) return 'elsewhere'
    return this.hasEnded(id) ? 'done' : 'none'
  }

  /**
   * Says how a process has been blocking its event loop, which affects only speed and never safety.
   * `long`: its current block has lasted `LONG_STEP_MS` or more. `recent`: it is blocked or may be
   * between two blocks, so it would be a slow acceptor.
   */
  blockOf(id: string): 'long' | 'recent' | 'none' {
    const isStuck = this.host.statusOf(id) === 'stuck'
    if (isStuck && this.hasLasted(this.downSince.get(id), LONG_STEP_MS)) return 'long'
    return this.stuck.has(id) ? 'recent' : 'none'
  }

  /**
   * Whether a process that blocks its event loop can still renew a lease with `durationMs` left. A
   * renewal can span two blocks: one before the request is sent, and one before the reply is read.
   *
   * The result is always false for blocks of `TIMEOUT_MS` or more, because the other processes
   * treat a process as gone after such a block. If the process were an acceptor, that could force a
   * new epoch without a majority.
   */
  stepsFit(id: string, durationMs: number): boolean {
    return this.longestStepOf(id) < Math.min(durationMs / 2, TIMEOUT_MS)
  }

  /**
   * Whether the other process was already unresponsive before this process's latest stall. If so,
   * our stall is not the reason why it does not answer.
   */
  wasSilentBeforeStall(id: string): boolean {
    return (this.silentSince.get(id) ?? this.wokeAt) < this.wokeAt
  }

  private longestStepOf(id: string): number {
    return this.stuck.get(id)?.longestMs ?? 0
  }

  private hasLasted(since: number | undefined, durationMs = TIMEOUT_MS): boolean {
    return since !== undefined && this.host.now() - Math.max(since, this.wokeAt) >= durationMs
  }
}

/**
 * Whether a process with this status counts as lost once `TIMEOUT_MS` has passed. Even an `absent`
 * process gets that time, because it may be a new acceptor that gossip has not reported yet.
 */
function isDown(status: Status): boolean {
  return status === 'stuck' || status === 'absent'
}
