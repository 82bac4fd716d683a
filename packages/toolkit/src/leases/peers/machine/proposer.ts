import { type ChoiceParts, chooseAcceptors } from './choose.ts'
import { type Epoch, type Epochs, halfOf, majorityOf, nextNumber } from './epochs.ts'
import type { Peer } from './host.ts'
import { LeaseTable } from './lease-table.ts'
import type { Body, Sealed } from './messages.ts'
import type { Replication } from './replication.ts'

export interface ProposerParts extends ChoiceParts {
  readonly epochs: Epochs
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
 *
 * The guards name the invariants of docs/internals/leases.md:
 * 1. Silence never shrinks a majority.
 * 2. A new epoch has the state of a majority of each earlier one, which votes there no more.
 * 3. Recovery is the only other way. It begins when no majority remains, and warns if claims may be lost.
 * 4. A holder stops before its lease ends anywhere else.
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
    // Invariant 2: a process that is not sealed can still vote, so its state may lack a later grant.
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
    const { host, epochs } = this.parts
    const acceptors = chooseAcceptors(this.parts, present)
    const number = nextNumber(epochs.highest, host.self)
    const proposal = { number, acceptors, minimum: host.minimum(), lineage: number }
    // Only a recovery could end an epoch whose majority never answers.
    const able = acceptors.filter((id) => host.statusOf(id) === 'up' || this.answers.has(id))
    if (able.length < Math.max(majorityOf(proposal), proposal.minimum)) return
    this.proposal = proposal
    // Invariant 2: later proposers cannot know whether this epoch began, so they need its majority too.
    epochs.merge({ open: [proposal], current: 0, established: 0 })
    this.round++
    for (const id of this.answers.keys()) if (id !== host.self) this.answers.delete(id)
    this.askedAt.clear()
  }

  /**
   * A leader that works in long steps answers once in each. If it is the only other acceptor, sealing
   * it stops nobody else, so the first round does not wait for it. The second round still does.
   */
  private lacksOnlyBlockedLeader(): boolean {
    const { host, epochs, liveness } = this.parts
    const leader = epochs.current?.acceptors[0]
    if (leader === undefined || liveness.blockOf(leader) !== 'long' || !this.hasAnswered(host.self))
      return false
    const isPair = ({ acceptors }: Epoch): boolean =>
      acceptors.length === 2 && acceptors.includes(leader) && acceptors.includes(host.self)
    return this.earlier.every(isPair)
  }

  /** The epochs that may have decided something. A mere proposal counts: it may have begun unnoticed. */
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

  /**
   * Whether the answers hold all that the new epoch must know. A doubtful acceptor has stood still, and
   * the others may have recovered without it. A majority of such acceptors would miss all that was
   * decided since (invariant 2), so they do not count for the usual way.
   */
  private hasEnough(): boolean {
    if (!this.hasAnswered(this.parts.host.self)) return false
    return this.hasQuorums((id) => this.agrees(id) && !this.isDoubtful(id)) || this.hasEverybody()
  }

  /**
   * The usual way, invariant 2: a majority of each earlier epoch. It overlaps with every half that has
   * decided something, and once it is sealed, no half is left to decide more.
   */
  private hasQuorums(counts: (id: string) => boolean): boolean {
    const { earlier } = this
    const hasQuorum = (epoch: Epoch): boolean =>
      epoch.acceptors.filter(counts).length >= Math.max(majorityOf(epoch), epoch.minimum)
    return earlier.length > 0 && earlier.every(hasQuorum)
  }

  /**
   * The way for the first epoch, after a long stall, and when a majority is lost. No quorum vouches
   * for the past then, so every process that is not lost has to say what it knows.
   */
  private hasEverybody(): boolean {
    const { host, liveness } = this.parts
    const living = host.peers().filter(({ id }) => !liveness.isLost(id))
    const silent = living.filter(({ id }) => !this.hasAnswered(id))
    if (!this.maySkip(silent, living.length)) return false
    // Invariant 3: a joining process has not met everybody, and would begin an epoch beside theirs.
    const isReady = living.some(({ id, isReady }) => id === host.self && isReady)
    // Doubtful acceptors count here, because somebody would have told us of a recovery.
    const isSettled = (epoch: Epoch): boolean =>
      this.hasMajority(epoch) || (isReady && this.isBeyondRepair(epoch))
    return this.earlier.length > 0 ? this.earlier.every(isSettled) : isReady
  }

  /**
   * Whether "everybody" can leave out processes that gossip lists, but that have not answered. Always
   * waiting would be safe, but one closed link port would stop the cluster. The guards serve invariant 1.
   */
  private maySkip(silent: readonly Peer[], livingCount: number): boolean {
    const { host, liveness } = this.parts
    // Only the larger group goes on. Otherwise two groups without a link would skip each other.
    if (2 * silent.length >= livingCount) return false
    // A process that is merely slow may be about to report a lease or a later epoch.
    if (silent.some(({ id }) => !liveness.isOverdue(id))) return false
    // The new epoch would let that claim be won again.
    if (silent.some(({ id }) => this.mayHaveLastCopy(id))) return false
    // The silent ones must not be deciding in an epoch of their own. Fewer than the minimum cannot.
    if (silent.length < host.minimum()) return true
    return !this.mayHaveUnknownEpoch() || this.canDoWithout(silent)
  }

  /** Whether a silent process may know a claim that none of the answers has. */
  private mayHaveLastCopy(id: string): boolean {
    const { host, epochs, liveness } = this.parts
    // Gossip says that it has had claims, so there was an epoch that nobody here knows.
    if (epochs.current === undefined && host.hasClaims(id)) return true
    return this.earlier.some((epoch) => {
      // All who voted for a claim may be missing, and the silent process may be its winner.
      if (!this.hasHalf(epoch)) return this.lostWithClaims(epoch).length > 0
      // The leader's half could decide without ours, and may have left its claims to that process.
      return liveness.handoverOf(epoch.acceptors[0]) === 'elsewhere' && !this.hasMajority(epoch)
    })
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

  /** Invariants 2 and 3 leave the silent processes two ways to an epoch of their own. */
  private canDoWithout(silent: readonly Peer[]): boolean {
    const { earlier } = this
    // A numbered step seals a majority, so any half would know of it. A first epoch seals nobody here.
    if (earlier.length === 0 || !earlier.every((epoch) => this.hasHalf(epoch))) return false
    // A recovery would have waited for an acceptor that was awake, so that one would know of it.
    const wasAwake = (id: string): boolean => this.hasAnswered(id) && !this.isDoubtful(id)
    if (earlier.every(({ acceptors }) => acceptors.some(wasAwake))) return true
    // All that answer have stood still, so nothing proves that there was no recovery. If the stall
    // broke the links, they will come back. An older cut may last for ever, and is treated as a split.
    return silent.every(({ id }) => this.parts.liveness.wasSilentBeforeStall(id))
  }

  /** Invariant 3: whether the epoch has lost its majority, and may be ended by a recovery. */
  private isBeyondRepair(epoch: Epoch): boolean {
    const { liveness } = this.parts
    // Our view may be wrong: it is from before our own stall, or another process sees the leader work.
    if (liveness.isWaking || [...this.answers.values()].some(({ objects }) => objects)) return false
    const [leader] = epoch.acceptors
    // Invariant 1: silent acceptors remain. Otherwise both ends of a cut link would recover.
    const remaining = epoch.acceptors.filter((id) => !liveness.isLost(id))
    // The leader has all claims. Without it, any acceptor may have the last copy of one.
    const awaited = remaining.includes(leader) ? [leader] : remaining
    return remaining.length < majorityOf(epoch) && awaited.every((id) => this.hasAnswered(id))
  }

  /** Invariant 2: an answer counts only once its claims are copied, or they could be won again. */
  private hasAnswered(id: string): boolean {
    const state = this.answers.get(id)
    return state !== undefined && this.parts.replication.hasFetched(id, state.end)
  }

  /** A process objects while it sees the leader work, so that one bad link does not depose a leader. */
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
    const recovered = this.earlier.filter((epoch) => !this.hasMajority(epoch))
    if (recovered.length > 0) this.addHolders(table, sealed)
    if (this.mustWaitOut(proposal)) {
      const longestMs = Math.max(...Array.from(sealed.values(), ({ leaseMs }) => leaseMs))
      table.holdUntil = Math.max(table.holdUntil, now + longestMs)
    }
    const missing = recovered.flatMap((epoch) => this.lostWithClaims(epoch))
    const lost = [...new Set([...missing, ...this.possibleFounders()])]
    if (lost.length > 0) table.incompleteUntil = now + INCOMPLETE_MS
    // The lost acceptors may go on behind a split. A new lineage makes the sides merge when they meet.
    const lineage = recovered.length > 0 ? undefined : epochs.current?.lineage
    return { epoch: { ...proposal, lineage: lineage ?? proposal.number }, table, lost }
  }

  /** Invariant 4: all who voted for a lease may be lost, and it would be granted while its holder runs. */
  private addHolders(table: LeaseTable, sealed: ReadonlyMap<string, Sealed>): void {
    const now = this.parts.host.now()
    for (const [id, { held, leaseMs }] of sealed) {
      for (const entry of held) table.put(table.extend(id, now + leaseMs), entry)
    }
  }

  /**
   * Invariant 4 across a split, which only `minimum` promises. If no quorum vouches for the past, the
   * other side may have a holder that we do not know. It cannot renew, so one lease's wait outlasts it.
   */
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

  /**
   * The acceptors that the warning of invariant 3 names. No claim is lost if half of them answer with
   * the leader, which has all claims, or if the missing ones handed theirs over.
   */
  private lostWithClaims(epoch: Epoch): string[] {
    const missing = epoch.acceptors.filter((id) => !this.hasAnswered(id))
    const answered = epoch.acceptors.length - missing.length
    if (answered >= halfOf(epoch) && !missing.includes(epoch.acceptors[0])) return []
    return missing.filter((id) => this.parts.liveness.handoverOf(id) !== 'done')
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
