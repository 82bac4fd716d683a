import { limits } from '../../limits.ts'
import type { Core } from '../core.ts'
import { OURSELVES, type Source } from '../packets/source.ts'
import type { Name, NodeRecord } from '../table/registry.ts'
import { applyAlive } from '../verdicts/apply-alive.ts'
import { suspectMember } from '../verdicts/suspect.ts'
import { AdmissionBudget } from './admission-budget.ts'
import { LateAnswers } from './late-answers.ts'
import { LivenessCheck } from './liveness-check.ts'

/** A new member whose alive message has arrived, but that is not in the member table yet. */
interface Candidate {
  readonly record: NodeRecord
  readonly incarnation: number
  readonly isRecent: boolean
  readonly queue: CandidateQueue
  check: LivenessCheck | undefined
}

class CandidateQueue {
  /** The candidates whose liveness check has not started yet, oldest first. */
  readonly waiting = new Set<Candidate>()
  checking = 0
}

/**
 * How many recently started members we ping at a time. A small sample is normally enough, because
 * each ack lets us admit many others unchecked. After a check has failed, the limit is
 * `limits.candidatesPinged` for a while. Members that contacted us directly over TCP have a
 * separate queue and limit.
 */
const SAMPLES = 2
const HOSTS_LAST_MS = 30_000

/**
 * Decides when a new member enters our table. An alive message proves little: without a gossip key
 * anyone can invent members, and with a key an old message can still be replayed. Go admits every
 * new member at once. We apply these rules:
 *
 * - A member listed in the reply to our own push/pull is admitted, since that cannot be a replay.
 * - A recently started member that joins us over TCP is admitted if it is the first from its host
 *   in the current period of `HOSTS_LAST_MS`.
 * - Any other recently started member is admitted while the `AdmissionBudget` lasts.
 * - Any other member is admitted once it has answered a ping, even if the ack comes late.
 *
 * A member's first incarnation is its start time, so the incarnation shows whether it started
 * recently. By the time we forget a member, its start is no longer recent. So a replayed message
 * cannot bring it back without a ping. Go members start with incarnation 1, so they never count as
 * recently started.
 *
 * Each queue holds at most `limits.candidates` waiting candidates, and drops the oldest. If a
 * dropped member exists, gossip or the next push/pull announces it again.
 */
export class Admission {
  private readonly core: Core
  private readonly byName = new Map<Name, Candidate>()
  /**
   * The queue for new members that contacted us directly over TCP. We may be the only member that
   * knows of them.
   */
  private readonly joiners = new CandidateQueue()
  private readonly recent = new CandidateQueue()
  private readonly old = new CandidateQueue()
  private readonly budget = new AdmissionBudget()
  private readonly late: LateAnswers
  /**
   * Whether we have dropped recently started members from the admission queue without pinging them,
   * because another recently started member did not answer its pings.
   */
  private hasDropped = false
  /** The members most recently admitted without a check, at most `limits.candidatesPinged`. */
  private readonly unchecked = new Set<NodeRecord>()
  /**
   * The hosts that have recently had a joining member admitted without a ping. The set holds at
   * most `limits.candidates` hosts.
   */
  private readonly hosts = new Set<string>()
  private hostsUntil = Number.NEGATIVE_INFINITY
  /** The incarnation that a member would have if it had started at monotonic time 0. */
  private epoch = 0

  constructor(core: Core) {
    this.core = core
    this.late = new LateAnswers(core)
  }

  get size(): number {
    return this.byName.size
  }

  /** Up to `maxCount` of the new members that are not admitted yet, oldest first. */
  candidates(maxCount: number): NodeRecord[] {
    const records: NodeRecord[] = []
    for (const { record } of this.byName.values()) {
      if (records.length >= maxCount) break
      records.push(record)
    }
    return records
  }

  /**
   * Takes our own first incarnation as a reference for the current time. Each hearsay member uses
   * its start time, in seconds, as its first incarnation. So the reference lets us estimate how
   * long ago another member started.
   */
  start(incarnation: number): void {
    this.epoch = incarnation - this.core.now / 1_000
  }

  /**
   * Returns whether the caller may add this new member to the table now. Otherwise the member is
   * usually queued here, and added once it is admitted.
   */
  admits(record: NodeRecord, incarnation: number, source: Source): boolean {
    const isRecent = this.isRecent(incarnation)
    const isJoiner = source.via === 'stream' && source.host === record.host
    const isAdmitted =
      source.via === 'answer' ||
      (isRecent && isJoiner && this.isNewHost(record.host)) ||
      (isRecent && this.spendBudget(record))
    const known = this.byName.get(record.name)
    if (isAdmitted) {
      if (known !== undefined) this.drop(known)
      return true
    }
    const queue = isJoiner ? this.joiners : isRecent ? this.recent : this.old
    if (known !== undefined) {
      if (known.incarnation >= incarnation && (known.queue === queue || !isJoiner)) return false
      this.drop(known)
    }
    const hasRoom =
      queue !== this.recent || !this.isSuspended || queue.checking < this.limitOf(queue)
    if (hasRoom) {
      this.add({ record, incarnation, isRecent, queue, check: undefined })
      this.checkNext(queue)
    } else {
      this.hasDropped = true
      this.core.sync.hurry()
    }
    return false
  }

  clear(): void {
    for (const candidate of this.byName.values()) this.drop(candidate)
    this.late.clear()
  }

  private isRecent(incarnation: number): boolean {
    const { now, settings } = this.core
    const age = this.epoch + now / 1_000 - incarnation
    return Math.abs(age) <= settings.gossipToTheDeadMs / 1_000
  }

  /**
   * Returns true at most once per host in each period of `HOSTS_LAST_MS`, and false if too many
   * hosts are recorded. The first recently started member that joins from a host needs no ping,
   * because its TCP connection proves that the host exists.
   */
  private isNewHost(host: string): boolean {
    const { hosts, core } = this
    if (core.now >= this.hostsUntil) {
      hosts.clear()
      this.hostsUntil = core.now + HOSTS_LAST_MS
    }
    if (hosts.has(host) || hosts.size >= limits.candidates) return false
    hosts.add(host)
    return true
  }

  private add(candidate: Candidate): void {
    const { waiting } = candidate.queue
    const [oldest] = waiting
    if (waiting.size >= limits.candidates) this.drop(oldest)
    this.core.registry.retain(candidate.record.name)
    this.byName.set(candidate.record.name, candidate)
    waiting.add(candidate)
  }

  private drop(candidate: Candidate): void {
    const { record, queue, check } = candidate
    if (check === undefined) queue.waiting.delete(candidate)
    else {
      queue.checking--
      check.end()
    }
    this.byName.delete(record.name)
    this.core.registry.release(record.name)
  }

  /**
   * Whether a recently started member has just failed its liveness check. That suggests forged
   * members, or crashes at startup.
   */
  private get isSuspended(): boolean {
    return this.budget.isSuspended(this.core.now)
  }

  private limitOf(queue: CandidateQueue): number {
    return queue === this.recent && !this.isSuspended ? SAMPLES : limits.candidatesPinged
  }

  private checkNext(queue: CandidateQueue): void {
    for (const candidate of queue.waiting) {
      if (queue.checking >= this.limitOf(queue)) return
      queue.waiting.delete(candidate)
      queue.checking++
      const check = new LivenessCheck(this.core, candidate.record, (isAlive) => {
        if (!isAlive) {
          this.late.expect(candidate.record, check.sequence, () => this.answeredLate(candidate))
        }
        this.checked(candidate, isAlive)
      })
      candidate.check = check
    }
  }

  private checked(candidate: Candidate, isAlive: boolean): void {
    const { core, budget } = this
    const { isRecent, queue } = candidate
    if (isRecent) {
      budget.checked(core.now, isAlive)
      if (!isAlive) this.distrustRecent()
      this.unchecked.clear()
    }
    if (isAlive) this.admit(candidate)
    else this.drop(candidate)
    this.admitWaiting()
    this.checkNext(queue)
  }

  private answeredLate(candidate: Candidate): void {
    const { members, sync } = this.core
    const { record, incarnation, isRecent } = candidate
    // When this member missed its pings, we suspected forgery and dropped other new members too.
    // Its late ack shows that it was only slow. So the dropped members are probably real as well,
    // and we fetch them with a push/pull.
    if (isRecent && this.hasDropped) {
      this.hasDropped = false
      sync.pushPullWithRandomMember(true)
    }
    const again = this.byName.get(record.name)
    if (members.slotOf(record.name) >= 0 || (again?.incarnation ?? 0) > incarnation) return
    this.enter(candidate)
    if (again === undefined) return
    this.drop(again)
    this.checkNext(again.queue)
  }

  private spendBudget(record: NodeRecord): boolean {
    const { budget, unchecked, core } = this
    if (!budget.spend(core.now)) return false
    unchecked.add(record)
    const [oldest] = unchecked
    if (unchecked.size > limits.candidatesPinged) unchecked.delete(oldest)
    return true
  }

  /**
   * Handles a recently started member that did not answer its pings, which suggests that someone is
   * inventing members. Pings some of the other recently started members that wait for admission,
   * and drops the rest. Also pings the members that were last admitted without a ping, and suspects
   * those that do not answer.
   */
  private distrustRecent(): void {
    const { core, recent, unchecked } = this
    this.checkNext(recent)
    this.hasDropped ||= recent.waiting.size > 0
    for (const candidate of recent.waiting) this.drop(candidate)
    for (const record of unchecked) {
      new LivenessCheck(core, record, (isAlive) => {
        const slot = core.members.slotOf(record.name)
        if (isAlive || slot < 0 || core.members.record(slot) !== record) return
        suspectMember(core, slot, core.members.incarnation(slot), core.selfSpan, OURSELVES)
      })
    }
  }

  private admitWaiting(): void {
    for (const { waiting } of [this.joiners, this.recent]) {
      for (const candidate of waiting) {
        if (!candidate.isRecent) continue
        if (!this.spendBudget(candidate.record)) return
        this.admit(candidate)
      }
    }
  }

  private admit(candidate: Candidate): void {
    this.enter(candidate)
    this.drop(candidate)
  }

  private enter({ record, incarnation, queue }: Candidate): void {
    const { members, settings, now } = this.core
    if (members.size >= settings.maxMembers) return
    applyAlive(this.core, members.add(record, now), record, incarnation, queue === this.joiners)
  }
}
