import { chooseAcceptors } from './choose.ts'
import { type Epoch, type Epochs, halfOf, majorityOf, nextNumber } from './epochs.ts'
import type { Host, Peer } from './host.ts'
import { LeaseTable } from './lease-table.ts'
import type { PeerLiveness } from './liveness.ts'
import type { Body, Sealed } from './messages.ts'
import type { Replication } from './replication.ts'

export interface ProposerParts {
  readonly host: Host
  readonly epochs: Epochs
  readonly liveness: PeerLiveness
  readonly replication: Replication
}

/** The start of a new epoch. */
export interface Outcome {
  readonly epoch: Epoch
  readonly table: LeaseTable
  /** The acceptors with which claims may have been lost. */
  readonly lost: readonly string[]
}

const RETRY_MS = 500
/** How long the new acceptors report a recovery. An alert that waits a minute stays silent. */
const INCOMPLETE_MS = 30_000

/**
 * One attempt of this process to lead the next epoch. It collects the state of the earlier ones
 * twice. The first round binds nobody: it copies the claims, and shows that the second can succeed.
 * The second seals those that answer, and so stops all voting until the new epoch begins. The
 * proposer seals itself last, so that it votes for renewals while it waits for a busy acceptor.
 */
export class Proposer {
  proposal: Epoch | undefined
  /** There is no reason to object: it is the leader itself, or an earlier proposer has given up. */
  readonly isForced: boolean
  private readonly parts: ProposerParts
  private round: number
  private readonly answers = new Map<string, Body<'state'>>()
  private readonly askedAt = new Map<string, number>()

  /** @param round this and the next number tell its answers from those of other attempts */
  constructor(parts: ProposerParts, round: number, isForced: boolean) {
    this.parts = parts
    this.round = round
    this.isForced = isForced
  }

  /** A later proposal is known, so this one cannot get its quorums. */
  get isOutranked(): boolean {
    return this.proposal !== undefined && this.parts.epochs.highest > this.proposal.number
  }

  onState(from: string, state: Body<'state'>): void {
    if (state.round !== this.round || (this.proposal !== undefined && !state.sealed)) return
    this.answers.set(from, state)
    this.parts.replication.onOffer(from, state)
  }

  /** Asks whoever has yet to answer. Returns the new epoch once it may begin. */
  advance(): Outcome | undefined {
    const { host, epochs } = this.parts
    if (this.proposal === undefined) {
      if (this.hasEnough()) this.propose(epochs.current?.acceptors ?? [])
      else if (this.lacksOnlyBlockedLeader()) this.propose([])
    }
    if (this.proposal !== undefined && this.hasEnough()) {
      if (this.answers.get(host.self)?.sealed) return this.conclude(this.proposal)
      this.collect(host.self)
    }
    this.ask()
    return undefined
  }

  /** Begins the second round. @param present the acceptors that stay through a short silence */
  private propose(present: readonly string[]): void {
    const { host, epochs, liveness } = this.parts
    const acceptors = chooseAcceptors(host, liveness, present)
    const number = nextNumber(epochs.highest, host.self)
    const proposal = { number, acceptors, minimum: host.minimum(), lineage: number }
    // Only a recovery could end an epoch whose majority never answers.
    const able = acceptors.filter((id) => host.statusOf(id) === 'up' || this.answers.has(id))
    if (able.length < Math.max(majorityOf(proposal), proposal.minimum)) return
    this.proposal = proposal
    epochs.merge({ open: [proposal], current: 0, established: 0 })
    this.round++
    for (const id of this.answers.keys()) if (id !== host.self) this.answers.delete(id)
    this.askedAt.clear()
  }

  /**
   * A leader that works in long steps answers once in each. If it is the only other acceptor, sealing
   * it stops nobody else, so the first round does not wait for it.
   */
  private lacksOnlyBlockedLeader(): boolean {
    const { host, epochs, liveness } = this.parts
    const leader = epochs.current?.acceptors[0]
    if (leader === undefined || !liveness.isInLongStep(leader) || !this.hasAnswered(host.self))
      return false
    const isPair = ({ acceptors }: Epoch): boolean =>
      acceptors.length === 2 && acceptors.includes(leader) && acceptors.includes(host.self)
    return this.earlier.every(isPair)
  }

  private get earlier(): Epoch[] {
    return this.parts.epochs.open.filter(({ number }) => number !== this.proposal?.number)
  }

  /** Those that have answered are asked again too, which tells them that this attempt goes on. */
  private ask(): void {
    const { host, replication } = this.parts
    const { proposal, earlier } = this
    const ids = this.mayHaveUnknownEpoch()
      ? host.peers().map(({ id }) => id)
      : [
          host.self,
          ...(proposal?.acceptors ?? []),
          ...earlier.flatMap(({ acceptors }) => acceptors),
        ]
    const now = host.now()
    for (const id of ids) {
      if (id === host.self && proposal !== undefined) continue
      const askedAt = this.askedAt.get(id)
      const status = host.statusOf(id)
      if (askedAt !== undefined && (now < askedAt + RETRY_MS || status !== 'up')) continue
      this.askedAt.set(id, now)
      this.collect(id)
      // It may block again as soon as it has answered.
      if (status === 'stuck') replication.pull(id)
    }
  }

  private collect(id: string): void {
    const { host, epochs } = this.parts
    const { round, isForced, proposal } = this
    host.send(id, { type: 'collect', round, isForced, history: epochs.history, proposal })
  }

  private hasEnough(): boolean {
    if (!this.hasAnswered(this.parts.host.self)) return false
    return this.hasQuorums((id) => this.agrees(id) && !this.isDoubtful(id)) || this.hasEverybody()
  }

  /** The usual way: a majority of each earlier epoch that may have begun. */
  private hasQuorums(counts: (id: string) => boolean): boolean {
    const { earlier } = this
    const hasQuorum = (epoch: Epoch): boolean =>
      epoch.acceptors.filter(counts).length >= Math.max(majorityOf(epoch), epoch.minimum)
    return earlier.length > 0 && earlier.every(hasQuorum)
  }

  /** The way for the first epoch, after a long stall, and when a majority is lost. */
  private hasEverybody(): boolean {
    const { host, liveness } = this.parts
    const living = host.peers().filter(({ id }) => !liveness.isLost(id))
    const missing = living.filter(({ id }) => !this.hasAnswered(id))
    if (2 * missing.length >= living.length || missing.some(({ id }) => !liveness.isOverdue(id))) {
      return false
    }
    if (missing.some(({ id }) => this.mayHaveLastCopy(id))) return false
    const mayHaveGoneOn = this.mayHaveUnknownEpoch() && !this.canDoWithout(missing)
    if (missing.length >= host.minimum() && mayHaveGoneOn) return false
    const isReady = living.some(({ id, isReady }) => id === host.self && isReady)
    const isSettled = (epoch: Epoch): boolean =>
      this.hasMajority(epoch) || (isReady && this.isBeyondRepair(epoch))
    return this.earlier.length > 0 ? this.earlier.every(isSettled) : isReady
  }

  /**
   * Unless half of the acceptors answer, a silent process may have the last copy of a claim. It may
   * also have taken over from a leader that left while we could not reach it.
   */
  private mayHaveLastCopy(id: string): boolean {
    const { host, epochs, liveness } = this.parts
    if (epochs.current === undefined && host.hasClaims(id)) return true
    return this.earlier.some((epoch) =>
      this.hasHalf(epoch)
        ? liveness.wasCutOff(epoch.acceptors[0]) && !this.hasMajority(epoch)
        : this.lostWithClaims(epoch).length > 0,
    )
  }

  private hasHalf({ acceptors }: Epoch): boolean {
    return 2 * acceptors.filter((id) => this.hasAnswered(id)).length >= acceptors.length
  }

  private hasMajority(epoch: Epoch): boolean {
    return epoch.acceptors.filter((id) => this.agrees(id)).length >= majorityOf(epoch)
  }

  /** No majority can vouch for the past, so processes that do not answer may have gone on alone. */
  private mayHaveUnknownEpoch(): boolean {
    return !this.hasQuorums((id) => !this.parts.liveness.isLost(id) && !this.isDoubtful(id))
  }

  /**
   * Half of each earlier epoch has answered, so the silent processes can have gone on only by a
   * recovery, which would have waited for an acceptor that was awake. If none was, they are waited
   * for unless their silence is older than the stall, and so no sign that it is about to end.
   */
  private canDoWithout(silent: readonly Peer[]): boolean {
    const { earlier } = this
    if (earlier.length === 0 || !earlier.every((epoch) => this.hasHalf(epoch))) return false
    const wasAwake = (id: string): boolean => this.hasAnswered(id) && !this.isDoubtful(id)
    return (
      earlier.every(({ acceptors }) => acceptors.some(wasAwake)) ||
      silent.every(({ id }) => this.parts.liveness.wasSilentBeforeStall(id))
    )
  }

  /** Silence never shrinks a majority. Only the loss of acceptors does, if the news of it is fresh. */
  private isBeyondRepair(epoch: Epoch): boolean {
    const { liveness } = this.parts
    if (liveness.isWaking || [...this.answers.values()].some(({ objects }) => objects)) return false
    const [leader] = epoch.acceptors
    const left = epoch.acceptors.filter((id) => !liveness.isLost(id))
    // The leader has all claims. Without it, any acceptor may have the last copy of one.
    const awaited = left.includes(leader) ? [leader] : left
    return left.length < majorityOf(epoch) && awaited.every((id) => this.hasAnswered(id))
  }

  private hasAnswered(id: string): boolean {
    const state = this.answers.get(id)
    return state !== undefined && this.parts.replication.hasFetched(id, state.end)
  }

  private agrees(id: string): boolean {
    return this.hasAnswered(id) && this.answers.get(id)?.objects === false
  }

  private isDoubtful(id: string): boolean {
    return this.answers.get(id)?.isDoubtful === true
  }

  private conclude(proposal: Epoch): Outcome {
    const { host, epochs } = this.parts
    const now = host.now()
    const sealed = new Map<string, Sealed>()
    for (const [id, state] of this.answers) if (state.sealed) sealed.set(id, state.sealed)
    const table = mergeTables(now, [...sealed.values()])
    const short = this.earlier.filter((epoch) => !this.hasMajority(epoch))
    if (short.length > 0) this.addHolders(table, sealed)
    if (this.mustWaitOut(proposal)) {
      const longestMs = Math.max(...Array.from(sealed.values(), ({ leaseMs }) => leaseMs))
      table.holdUntil = Math.max(table.holdUntil, now + longestMs)
    }
    const missing = short.flatMap((epoch) => this.lostWithClaims(epoch))
    const lost = [...new Set([...missing, ...this.possibleFounders()])]
    if (lost.length > 0) table.incompleteUntil = now + INCOMPLETE_MS
    const lineage = short.length > 0 ? undefined : epochs.current?.lineage
    return { epoch: { ...proposal, lineage: lineage ?? proposal.number }, table, lost }
  }

  private addHolders(table: LeaseTable, sealed: ReadonlyMap<string, Sealed>): void {
    const now = this.parts.host.now()
    for (const [id, { held, leaseMs }] of sealed) {
      for (const entry of held) table.put(table.extend(id, now + leaseMs), entry)
    }
  }

  /** Fewer than the minimum vouch for the past, so the other side of a split may have a holder. */
  private mustWaitOut(proposal: Epoch): boolean {
    if (proposal.minimum === 1) return false
    const mayHaveMissedOthers = [...this.answers.values()].some((each) => each.mayHaveMissedOthers)
    if (mayHaveMissedOthers || this.possibleFounders().length > 0) return true
    return this.earlier.length > 0 && !this.hasQuorums((id) => this.agrees(id))
  }

  /** Processes that are silent or have failed may have begun an epoch of which nobody here has heard. */
  private possibleFounders(): string[] {
    const { host, epochs, liveness } = this.parts
    if (epochs.current !== undefined) return []
    const silent = host.peers().flatMap(({ id }) => (liveness.isOverdue(id) ? [id] : []))
    const failed = [...this.answers.values()].flatMap(({ failed = [] }) => failed)
    return [...silent, ...failed].filter((id) => !this.hasAnswered(id) && !liveness.hasEnded(id))
  }

  /** The leader has all claims. */
  private lostWithClaims(epoch: Epoch): string[] {
    const missing = epoch.acceptors.filter((id) => !this.hasAnswered(id))
    const answered = epoch.acceptors.length - missing.length
    if (answered >= halfOf(epoch) && !missing.includes(epoch.acceptors[0])) return []
    return missing.filter((id) => !this.parts.liveness.hasHandedOver(id))
  }
}

/** The latest epoch has the leases of all earlier ones, and its leader knows which have ended. */
function mergeTables(now: number, answers: readonly Sealed[]): LeaseTable {
  const latest = Math.max(...answers.map(({ installed }) => installed))
  const sources = answers.filter(({ installed }) => installed === latest)
  const leader = sources.find(({ isLeader }) => isLeader)
  const table = new LeaseTable()
  for (const each of answers) {
    table.merge(now, each.snapshot, leader === undefined ? sources.includes(each) : each === leader)
  }
  return table
}
