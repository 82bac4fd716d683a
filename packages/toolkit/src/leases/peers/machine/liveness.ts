import type { Epoch } from './epochs.ts'
import type { Host, Status } from './host.ts'
import type { PeerRecord } from './peer-record.ts'

/** How long a process needs at most to notice that a link which is in use has been cut. */
export const NOTICE_MS = 3_000
/**
 * How long we wait for a process that is blocked, unreachable or missing from gossip, before a new
 * epoch may begin without its reply. The wait starts again whenever this process has stalled.
 */
const TIMEOUT_MS = 10_000
/** Gossip reports a process as stuck once its event loop has been blocked for this long. */
const STUCK_AFTER_MS = 2_000
/** A step of 2.5 s seems silent for this long at most, since a link waits a second for an answer. */
const SILENT_STEP_MS = 1_500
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
const MAX_UNNEEDED = 1_000
/**
 * How long we keep the record of a process that neither gossip nor an open epoch names any more. It
 * is dropped earlier if there are more than `MAX_UNNEEDED` such records.
 */
const RETENTION_MS = 600_000
const NEVER = Number.NEGATIVE_INFINITY

/**
 * Keeps the vote's record of each process, and decides whether a process is gone or only slow. The
 * numbered invariants are those of docs/internals/leases.md. There are three degrees of "gone",
 * listed from the most certain to the least certain. Each implies those that follow it.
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
 * unresponsive. In this class, a "step" is one period in which a process blocks its event loop.
 *
 * `isSilent` answers another question: whether the process may be running behind a network split.
 */
export class PeerLiveness {
  private readonly host: Host
  private readonly records = new Map<string, PeerRecord>()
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

  /** The records of the processes that have joined, including this one. */
  get joined(): PeerRecord[] {
    return [...this.records.values()].filter(({ hasJoined }) => hasJoined)
  }

  /** The records of the processes that gossip has listed, but no link has ever reached. */
  get unmet(): PeerRecord[] {
    return [...this.records.values()].filter(({ place, metAt }) => place && metAt === undefined)
  }

  find(id: string): Readonly<PeerRecord> | undefined {
    return this.records.get(id)
  }

  /** Records the current status of the processes that gossip lists or the epochs name. */
  observe(epochs: readonly Epoch[]): void {
    const { host, records } = this
    const needed = new Set([...this.noteListed(), ...this.noteNamed(epochs)])
    const up = host.peers().filter(({ id }) => host.statusOf(id) === 'up')
    const addresses = new Set(up.map(({ address }) => address))
    const ended = new Set(
      up.flatMap(({ id }) => (id !== host.self && host.reportOf(id)?.ended) || []),
    )
    const now = host.now()
    let excess = records.size - needed.size - MAX_UNNEEDED
    for (const [id, record] of records) {
      if (needed.has(record)) this.time(record)
      else if (excess-- > 0) records.delete(id)
      else record.unresponsiveSince = record.downSince = record.stuck = undefined
      if (this.isInReach(id)) {
        record.silentSince = undefined
        // A tunnel that restarts looks like a crash, until the link works again.
        if (now >= (record.endSeenAt ?? now) + NOTICE_MS) record.endSeenAt = undefined
        continue
      }
      record.silentSince ??= now
      if (ended.has(id) || (record.place && addresses.has(record.place.address)))
        record.endSeenAt ??= now
    }
  }

  /**
   * Records a message from a process. It proves that the sender is running, whatever gossip says.
   */
  heard(id: string): void {
    const record = this.recordOf(id)
    record.unresponsiveSince = record.downSince = undefined
    record.heardAt = record.neededAt
  }

  /** Records a sign that a process has ended. That ends its silence, but frees no lease. */
  seeEnd(id: string): void {
    const record = this.recordOf(id)
    record.endSeenAt = record.neededAt
  }

  /**
   * Records a crash or goodbye for which gossip gives only a name. It concerns the process that
   * gossip listed last under that name. An earlier one at another address may still be running.
   */
  seeEndOfLast(hasName: (id: string) => boolean): void {
    const namesakes = [...this.records.values()].filter(({ id }) => hasName(id))
    const latest = Math.max(...namesakes.map(({ listedAt }) => listedAt))
    const address = namesakes.findLast(({ listedAt }) => listedAt === latest)?.place?.address
    for (const { id, place } of namesakes) {
      if (place === undefined || place.address === address) this.seeEnd(id)
    }
  }

  /**
   * Records that gossip reports a process as left or failed.
   * @param isReplaced true if another process now has its name, so that it cannot merely be cut off
   */
  depart(id: string, how: 'left' | 'failed', isReplaced = false): void {
    const record = this.recordOf(id)
    const at = this.host.now()
    const quietMs = at - Math.max(record.unresponsiveSince ?? at, this.wokeAt)
    // A process whose event loop is blocked does not answer either, but it is not cut off. Its
    // links work, so it can still hand its claims over to us when it leaves.
    const wasCutOff = how === 'left' && quietMs >= GOODBYE_MS && record.stuck === undefined
    // If the process is already recorded as left, keep that record. Its link has been down since it
    // left, and recomputing `wasCutOff` now would mistake that for a broken link.
    if (record.departure?.how !== 'left')
      record.departure = { ...record.departure, how, at, wasCutOff }
    if (how === 'left') this.seeEnd(id)
    if (isReplaced) record.unresponsiveSince = at - Math.max(quietMs, UNREACHABLE_MS)
  }

  /**
   * Records that a process has confirmed its exit with a `bye` message, to us or to another
   * process. Its leases become free only if its departure is already recorded.
   */
  end(id: string): void {
    this.seeEnd(id)
    const { departure } = this.recordOf(id)
    if (departure !== undefined) departure.hasEnded = true
  }

  /**
   * Records another process's report that process `id` has left.
   * @param wasCutOff whether the reporter had no link to `id` when it left. If `id` is up, we
   * ignore this and judge from our own link. If our gossip does not list `id`, we adopt the
   * reporter's value. If `id` is unreachable or stuck, we adopt the value only if it is true.
   */
  hearOfGoodbye(id: string, wasCutOff: boolean): void {
    const record = this.recordOf(id)
    if (record.departure?.how === 'left' || this.hasEnded(id)) return
    this.depart(id, 'left')
    const status = this.host.statusOf(id)
    if (status === 'up' || (status !== 'absent' && !wasCutOff)) return
    record.departure = { how: 'left', at: this.host.now(), wasCutOff }
  }

  sweep(): void {
    const before = this.host.now() - RETENTION_MS
    for (const [id, { neededAt }] of this.records) if (neededAt < before) this.records.delete(id)
  }

  /**
   * Forgets the departure of a process that turns out to have been running behind a network split.
   * Its timers restart, so that gossip has time to find it again.
   */
  revive(id: string): void {
    const record = this.records.get(id)
    if (record?.departure === undefined || this.hasEnded(id)) return
    record.departure = record.unresponsiveSince = record.downSince = undefined
  }

  /**
   * The processes that gossip has removed, but that have not confirmed their exit with a `bye`
   * message. They may still be running on the other side of a network split.
   */
  get failed(): string[] {
    return [...this.records.values()].flatMap(({ id, departure }) =>
      departure && !departure.hasEnded && this.host.statusOf(id) === 'absent' ? id : [],
    )
  }

  /**
   * Whether the process has confirmed with its own `bye` message that it has left. Only then may
   * its leases be freed before they expire (invariant 6 of docs/internals/leases.md). Gossip's
   * report that it left is not enough. That report has no instance id, so an old one could free the
   * leases of a running process with the same name.
   */
  hasEnded(id: string): boolean {
    return this.records.get(id)?.departure?.hasEnded === true
  }

  /**
   * Whether anything shows the end of a process: a goodbye, the crash watch, another process at its
   * address, an operator, or a process that has seen one of those.
   */
  isEndSeen(id: string): boolean {
    return this.records.get(id)?.endSeenAt !== undefined
  }

  /**
   * Whether the process runs on another host, no link reaches it, and nothing shows its end. With
   * an explicit `minimum`, no process counts as silent.
   */
  isSilent(id: string): boolean {
    const { host, records } = this
    if (!host.keepsMajority || this.isEndSeen(id) || this.isInReach(id)) return false
    const place = records.get(id)?.place
    return place === undefined || place.host !== records.get(host.self)?.place?.host
  }

  /** Whether gossip suspects the process, or does not list it. */
  isMissed(id: string): boolean {
    return this.host.statusOf(id) === 'absent' || this.host.isSuspected(id)
  }

  /**
   * Whether the process is silent, but may only be in a step that gossip has yet to report. Steps
   * that are known to be too long for a lease do not count, since they make a slow acceptor.
   */
  mayBeInStep(id: string): boolean {
    const { silentSince, leaseMs = this.host.leaseMs } = this.records.get(id) ?? {}
    const isBrief = !this.hasLasted(silentSince, SILENT_STEP_MS) && this.stepsFit(id, leaseMs)
    return this.isSilent(id) && !this.isMissed(id) && isBrief
  }

  /**
   * The processes that a newcomer may be the restart of. They seem to run, but have sent nothing
   * since we met the newcomer. A link that is in use shows their end within `NOTICE_MS`.
   */
  possiblePredecessorsOf(newcomer: string): string[] {
    const { host, records } = this
    const since = records.get(newcomer)?.metAt ?? NEVER
    if (!host.keepsMajority || host.now() >= since + NOTICE_MS) return []
    return host.peers().flatMap(({ id }) => {
      if (id === host.self || id === newcomer || host.statusOf(id) !== 'up') return []
      const { metAt = since, heardAt = NEVER } = records.get(id) ?? {}
      return metAt <= since && heardAt < since ? id : []
    })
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
    const { departure, downSince, unresponsiveSince, heardAt = NEVER } = this.records.get(id) ?? {}
    if (status !== 'absent' || departure === undefined) {
      return isDown(status) && this.hasLasted(downSince)
    }
    // Do not treat the process as gone while gossip's report of its departure may be wrong
    // (invariant 3 of docs/internals/leases.md). The report may be out of date if we have just
    // resumed from a stall. And a process that has just sent us a message may be about to refute
    // the report.
    if (this.isWaking || this.host.now() < heardAt + REFUTING_MS) return false
    // Also require that the link has been down for `UNREACHABLE_MS`. Otherwise an outage of under
    // five seconds could start a new epoch without a majority. For a report that the process has
    // left, start counting no earlier than the report, so that the process can refute it. A failed
    // process needs no such extra time, because it could already refute the suspicion.
    const from = departure.how === 'left' ? departure.at : NEVER
    return this.host.now() - Math.max(unresponsiveSince ?? from, from) >= UNREACHABLE_MS
  }

  /**
   * Whether to stop waiting for a process's reply: `isLost` is true, or the process has been
   * unresponsive for `TIMEOUT_MS`. One process behind a firewall must not block the other
   * processes forever.
   */
  isOverdue(id: string): boolean {
    return this.isLost(id) || this.hasLasted(this.records.get(id)?.unresponsiveSince)
  }

  /**
   * Says what happened to the claims that a departed acceptor stored. `done`: it left normally, so
   * it has handed them over or logged a warning itself. `elsewhere`: it left without a link to us,
   * and may have given them to a process that we cannot reach. `none`: no handover is known.
   * Treating `elsewhere` as `done` would lose claims without a warning.
   */
  handoverOf(id: string): 'done' | 'elsewhere' | 'none' {
    if (this.records.get(id)?.departure?.wasCutOff) return 'elsewhere'
    return this.hasEnded(id) ? 'done' : 'none'
  }

  /**
   * Says how a process has been blocking its event loop, which affects only speed and never safety.
   * `long`: its current block has lasted `LONG_STEP_MS` or more. `recent`: it is blocked or may be
   * between two blocks, so it would be a slow acceptor.
   */
  blockOf(id: string): 'long' | 'recent' | 'none' {
    const isStuck = this.host.statusOf(id) === 'stuck'
    const record = this.records.get(id)
    if (isStuck && this.hasLasted(record?.downSince, LONG_STEP_MS)) return 'long'
    return record?.stuck ? 'recent' : 'none'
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
  wasUnresponsiveBeforeStall(id: string): boolean {
    return (this.records.get(id)?.unresponsiveSince ?? this.wokeAt) < this.wokeAt
  }

  private recordOf(id: string): PeerRecord {
    const record = this.records.get(id) ?? { id, listedAt: NEVER, neededAt: NEVER, heardAt: NEVER }
    record.neededAt = this.host.now()
    this.records.set(id, record)
    return record
  }

  private noteListed(): PeerRecord[] {
    const { host } = this
    const now = host.now()
    return host.peers().map(({ id, host: machine, address, isReady }) => {
      const record = this.recordOf(id)
      const isUp = host.statusOf(id) === 'up'
      record.listedAt = now
      if (isUp || record.place === undefined) record.place = { id, host: machine, address }
      if (!isUp) return record
      // A process that vanishes while it joins is not silent, or a crash loop could stop the vote.
      if (isReady || id === host.self) record.hasJoined = true
      record.metAt ??= now
      record.leaseMs = host.reportOf(id)?.leaseMs ?? record.leaseMs
      // If the link works so long after a report that the process has left, the report was about
      // an earlier process with the same name.
      const { departure } = record
      if (departure?.how === 'left' && this.hasLasted(departure.at, UNREACHABLE_MS))
        record.departure = undefined
      return record
    })
  }

  private noteNamed(epochs: readonly Epoch[]): PeerRecord[] {
    return epochs.flatMap(({ acceptors, places = [], witness }) => {
      for (const place of places.concat(witness ?? [])) this.recordOf(place.id).place ??= place
      return acceptors.concat(witness?.id ?? []).map((id) => {
        const record = this.recordOf(id)
        record.hasJoined = true
        return record
      })
    })
  }

  private time(record: PeerRecord): void {
    const now = this.host.now()
    const status = this.host.statusOf(record.id)
    const downAt = now - (status === 'stuck' ? STUCK_AFTER_MS : 0)
    record.unresponsiveSince = status === 'up' ? undefined : (record.unresponsiveSince ?? now)
    record.downSince = isDown(status) ? (record.downSince ?? downAt) : undefined
    if (status === 'stuck') {
      const stepMs = now - Math.max(record.downSince ?? now, this.wokeAt)
      record.stuck = { at: now, longestMs: Math.max(stepMs, this.longestStepOf(record.id)) }
    } else if (now >= (record.stuck?.at ?? now) + NEXT_STEP_MS) record.stuck = undefined
  }

  /** A blocked process cannot answer on its links, so gossip vouches for it. */
  private isInReach(id: string): boolean {
    const status = this.host.statusOf(id)
    return status === 'up' || (status === 'stuck' && !this.host.isSuspected(id))
  }

  private longestStepOf(id: string): number {
    return this.records.get(id)?.stuck?.longestMs ?? 0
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
