import { type MessageOf, WANTS_TOUCH } from '../wire/message.ts'
import type { Comparisons } from './comparisons.ts'
import type { ReplicaCore } from './core.ts'
import type { ReplicaPeer } from './peers.ts'

/**
 * How often we exchange status messages (checksums and the current time) with a few random peers,
 * even if nothing has changed.
 */
const ANNOUNCE_MS = 5_000
const ANNOUNCE_BATCH_SIZE = 3
/**
 * A replica is calm once nothing has changed or disagreed for this long. It then asks only one peer
 * in each such period. In a cluster so small that we ask all peers each time, it is never calm.
 */
const CALM_MS = 15_000
/**
 * In each round (`ROUND_MS`), we request a status from peers that may have writes that we lack.
 * This is the maximum number of such requests per round.
 */
const REQUEST_BATCH_SIZE = 8
/**
 * After our entries have changed, we send a status message to one random peer every `ROUND_MS`,
 * this many times.
 */
const ROUNDS_AFTER_CHANGE = 5
/** An answer that took longer than this is too imprecise to measure the peer's clock. */
const MAX_CLOCK_DELAY_MS = 1_000
/**
 * Writes at a starting agent wait for the peers' clocks, so a late first answer is followed by a new
 * request at once. This limit ends those requests on a line that is always too slow.
 */
const MAX_CLOCK_RETRIES = 32

/**
 * Detects when a peer's entries differ from ours. Members regularly send each other a status with a
 * checksum of their entries and their current time.
 *
 * One mismatch may only mean that a write is in transit. So we normally start a comparison after
 * two in a row. If we have not caught up with the peer yet, one is enough.
 */
export class Statuses {
  private readonly core: ReplicaCore
  private readonly comparisons: Comparisons
  private disturbedAt = Number.NEGATIVE_INFINITY
  private askedAt = Number.NEGATIVE_INFINITY
  private nextAskedAt = Number.NEGATIVE_INFINITY
  private isAnswerDue = false
  private originAt: number | undefined
  private lastSum = 0
  private roundsToAnnounce = 0
  private announcedAt = Number.NEGATIVE_INFINITY

  constructor(core: ReplicaCore, comparisons: Comparisons) {
    this.core = core
    this.comparisons = comparisons
  }

  round(): void {
    const { at, clock, peers, state } = this.core
    let asked = 0
    for (const peer of peers.all) {
      if (this.isInDoubt(peer) && asked++ < REQUEST_BATCH_SIZE) this.ask(peer)
    }
    if (state.entries.total !== this.lastSum) this.roundsToAnnounce = ROUNDS_AFTER_CHANGE
    if (asked > 0 || this.roundsToAnnounce > 0) this.disturbedAt = at.now
    this.lastSum = state.entries.total
    if (at.now - this.announcedAt >= ANNOUNCE_MS) {
      this.announcedAt = at.now
      for (const peer of this.randomPeers(this.countToAsk())) this.ask(peer)
      const complaint = clock.complaint(at)
      if (complaint !== undefined) this.core.warn('clock', complaint)
    } else if (this.roundsToAnnounce > 0) {
      this.roundsToAnnounce--
      for (const peer of this.randomPeers(1)) this.sendStatus(peer, false)
    }
    if (this.roundsToAnnounce === 0) this.checkNextPeer()
  }

  ask(peer: ReplicaPeer): void {
    this.askedAt = this.core.at.now
    this.isAnswerDue = true
    peer.nextStatusAt = this.askedAt + this.core.settings.answerMs
    this.sendStatus(peer, true)
  }

  received(peer: ReplicaPeer, status: MessageOf<'status'>): void {
    const { at, state } = this.core
    peer.sum = status.sum
    const isSame = status.sum === state.entries.total
    if (status.answerTo > 0) this.isAnswerDue = false
    if (!this.agrees(status)) this.disturbedAt = at.now
    // Before we conclude from equal checksums that we have caught up with this peer, ask it for a
    // fresh status. A status that we did not ask for may be old, because it may have been queued
    // for an earlier process with our name. That includes the answers to that process's questions.
    const askedMs = (status.answerTo % WANTS_TOUCH) - this.comparisons.requestBase
    const isOurAnswer = askedMs >= 0 && askedMs <= this.elapsedMs
    if (isOurAnswer && status.answerTo >= WANTS_TOUCH) peer.isInTouch = status.isOutOfTouch !== true
    const isUnsure = isSame && !peer.isCaughtUpWith && !isOurAnswer
    if (status.question > 0 || isUnsure) this.sendStatus(peer, isUnsure, status.question)
    if (isUnsure) return
    if (status.answerTo > 0) this.answered(peer, status, this.elapsedMs - askedMs)
    if (isSame) this.matched(peer, status)
    else this.differed(peer)
  }

  /**
   * The time since the first status. A question carries it as its number, which must not depend on
   * where the clock starts.
   */
  private get elapsedMs(): number {
    this.originAt ??= this.core.at.now
    return this.core.at.now - this.originAt
  }

  /** Reads the peer's clock from its answer to our request, which took `delayMs`. */
  private answered(peer: ReplicaPeer, { clockMs }: MessageOf<'status'>, delayMs: number): void {
    const { at, clock, peers } = this.core
    peer.nextStatusAt = Math.min(peer.nextStatusAt, at.now + 2 * delayMs)
    if (delayMs >= 0 && delayMs <= MAX_CLOCK_DELAY_MS) {
      peer.answeredMs = this.core.time
      peer.clockLead = clockMs + delayMs / 2 - at.now
      const leads = peers.all.map(({ clockLead }) => clockLead)
      clock.compare(leads.filter((lead) => lead !== undefined))
    }
    if (peer.clockLead === undefined && peer.clockRetries++ < MAX_CLOCK_RETRIES) this.ask(peer)
  }

  /** Records that we have caught up with a peer whose checksum equals ours. */
  private matched(peer: ReplicaPeer, status: MessageOf<'status'>): void {
    const { state } = this.core
    peer.differences = 0
    if (status.evidence !== undefined && status.evidence.endSum !== state.entries.endSum) {
      this.comparisons.begin(peer, true)
    } else {
      peer.pauseMs = 0
      const isHistoryNews = status.historySum !== state.history.sum
      if (isHistoryNews && this.comparisons.wantsHistory) this.comparisons.begin(peer)
    }
    // Equal checksums do not show that a copy has finished: the peer may have restarted empty in
    // the middle of it, and copied our part. `caughtUp` checks what the peer had offered.
    this.core.sources.interrupted(peer)
    // Set `isCaughtUpWith` only after calling `begin`. While the flag is false, `begin` may start
    // right after a comparison with another peer. A new member needs this peer's history at once,
    // because the peer may be about to leave.
    peer.isCaughtUpWith = true
    this.core.sources.caughtUp(peer)
    // Only a comparison tells us whether this peer had copied a source that we have lost.
    if (this.core.sources.wantsReports) this.comparisons.begin(peer)
    if (status.sum !== 0) state.caughtUpAt = this.core.time
  }

  private differed(peer: ReplicaPeer): void {
    peer.differences++
    if (peer.differences > 1 || !peer.isCaughtUpWith) this.comparisons.begin(peer)
  }

  private agrees({ sum, historySum, clockMs }: MessageOf<'status'>): boolean {
    const { at, settings, state } = this.core
    const isSkewed = Math.abs(clockMs - at.wallMs) > settings.maxSkewMs
    return sum === state.entries.total && historySum === state.history.sum && !isSkewed
  }

  /**
   * A replica that has missed a write does not know it, and stays calm. So each replica keeps asking
   * the next one by name, and does not become calm, until their checksums agree.
   */
  private checkNextPeer(): void {
    const { at, peers, state } = this.core
    const [next] = peers.pushTargets
    if (peers.all.length <= ANNOUNCE_BATCH_SIZE || next.sum === state.entries.total) return
    this.disturbedAt = at.now
    if (at.now - this.nextAskedAt < ANNOUNCE_MS / 2) return
    this.nextAskedAt = at.now
    this.ask(next)
  }

  private countToAsk(): number {
    const { at, clock, peers } = this.core
    if (this.isAnswerDue || clock.errorMs(at) !== 0) this.disturbedAt = at.now
    const isCalm = peers.all.length > ANNOUNCE_BATCH_SIZE && at.now - this.disturbedAt >= CALM_MS
    return isCalm ? Number(at.now - this.askedAt >= CALM_MS) : ANNOUNCE_BATCH_SIZE
  }

  private isInDoubt(peer: ReplicaPeer): boolean {
    const { at, sources, touch } = this.core
    if (at.now < peer.nextStatusAt && this.core.isMoving(peer.name)) return false
    if (touch.isRestarting && (peer.isInTouch === undefined || touch.counts(peer.claims)))
      return true
    // A peer that was in touch may lose touch a moment after us, and must then not speak for others.
    if (peer.isInTouch === true && touch.counts(peer.claims)) return true
    if (at.now < peer.nextComparisonAt) return false
    return peer.differences === 1 || !peer.isCaughtUpWith || sources.isUntried(peer)
  }

  private sendStatus(peer: ReplicaPeer, wantsAnswer: boolean, answerTo = 0): void {
    const { at, state, touch } = this.core
    const base = this.comparisons.requestBase + (touch.answer.isInTouch ? 0 : WANTS_TOUCH)
    this.core.send(peer.name, {
      type: 'status',
      sum: state.entries.total,
      historySum: state.history.sum,
      clockMs: Math.max(0, Math.floor(at.wallMs)),
      question: wantsAnswer ? base + Math.floor(this.elapsedMs) : 0,
      answerTo,
      evidence: answerTo > 0 ? { endSum: state.entries.endSum } : undefined,
      isOutOfTouch: answerTo >= WANTS_TOUCH && !touch.answer.isInTouch ? true : undefined,
    })
  }

  private randomPeers(max: number): ReplicaPeer[] {
    const { peers, random } = this.core
    const left = [...peers.all]
    const chosen: ReplicaPeer[] = []
    while (chosen.length < max && left.length > 0) {
      chosen.push(...left.splice(random(left.length), 1))
    }
    return chosen
  }
}
