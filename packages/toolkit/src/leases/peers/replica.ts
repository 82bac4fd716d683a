import { every, sleep } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import { Joining } from '../../node/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Process } from '../../node/view.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { Acceptor } from './acceptor.ts'
import {
  isPullRequest,
  isVoteRequest,
  PULL,
  STORE,
  VOTE,
  type Vote,
  type VoteRequest,
} from './protocol.ts'
import { acceptorCount, acceptorsOf, isMajority } from './quorum.ts'
import { type Epoch, Transfer } from './transfer.ts'

const TICK_MS = 500
/** A thread that stood still for this long may have been reported as stuck, and replaced. */
const STALL_MS = 1_400
/** How long to wait for a transfer that makes no progress, if a majority does not need it. */
const PATIENCE_MS = 1_000
/** A leaving process with the only copy of a claim sits out an outage that gossip would not notice. */
const OUTAGE_MS = 10_000
const HAND_OVER_POLL_MS = 5

/**
 * This process as an acceptor.
 *
 * Two majorities overlap only if they are majorities of the same acceptors. So a vote counts only
 * when caller and acceptor see the same ones. After a change, an acceptor abstains until it has
 * fetched the state of a majority of the previous acceptors, each of which has seen the change too
 * and so votes for the previous ones no more.
 *
 * This is not consensus: members that gossip has removed are left out of that majority. Each side of
 * a long split therefore goes on by itself, unless `minimum` stops it.
 */
export class Replica implements Feature {
  readonly acceptor = new Acceptor()
  private readonly node: ClusterNode
  private readonly transfers = new Map<string, Transfer>()
  private current: Epoch = { acceptors: [], view: '[]', since: 0, isCaughtUp: true }
  /** The acceptors of the latest epoch in which this process was caught up, or was none of them. */
  private previous: readonly string[] = []
  private active: readonly Process[] | undefined
  private ranAt = Number.POSITIVE_INFINITY
  private retiredAt: number | undefined
  private cancel: CancelTimer | undefined

  constructor(node: ClusterNode) {
    this.node = node
  }

  start(): void {
    const { node, acceptor } = this
    node.requests.handle(VOTE, (request: unknown) =>
      isVoteRequest(request) ? this.vote(request) : node.countMalformed(),
    )
    node.requests.handle(PULL, (request: unknown, { from }) =>
      isPullRequest(request) ? this.transfer(from).serve(request) : node.countMalformed(),
    )
    node.use(Joining).watchCopy(() => (this.isSynced() ? 0 : acceptor.claims.size))
    node.view.changes.add(() => this.replicate())
    node.departures.add((name, instanceId, how) => {
      this.transfers.delete(name)
      // A member that failed may still be running, so its leases have to expire.
      if (how === 'left' && instanceId) acceptor.releaseAllOf(instanceId)
    })
    this.cancel = every(node.clock, TICK_MS, () => {
      acceptor.sweep(node.clock.now())
      this.replicate()
    })
  }

  /** It is brought up to date on each use, because a vote may come before the event of a change. */
  get epoch(): Epoch {
    const { clock, view, minimum, self } = this.node
    const now = clock.now()
    const hasStalled = now - this.ranAt > STALL_MS
    this.ranAt = now
    // The others may have decided without us, so our own state no longer vouches for anything.
    if (hasStalled) this.previous = this.previous.filter((name) => name !== self.name)
    if (hasStalled || view.active !== this.active) {
      this.active = view.active
      const acceptors = acceptorsOf(view.active, minimum)
      const text = JSON.stringify(acceptors)
      if (hasStalled || text !== this.current.view) {
        this.current = { acceptors, view: text, since: now, isCaughtUp: false }
        clock.defer(() => this.replicate())
      }
    }
    if (!this.current.isCaughtUp && this.hasCaughtUp(now, this.current)) {
      this.current.isCaughtUp = true
      this.previous = this.current.acceptors
    }
    return this.current
  }

  get hasLegacyAcceptor(): boolean {
    return this.others(this.epoch.acceptors).some((name) => this.transfer(name).isLegacy)
  }

  vote(request: VoteRequest): Vote | boolean {
    const { acceptor } = this
    const now = this.node.clock.now()
    if ('lend' in request) {
      const { view, isCaughtUp } = this.epoch
      const theirs = request.lend.view
      // Version 0.1 knows no abstention. This makes it ask again.
      if (theirs === undefined && !isCaughtUp) return { type: 'lent-to', id: '' }
      const vote = acceptor.reserve(now, request.lend)
      const counts = isCaughtUp && (theirs ?? view) === view
      return counts || vote.type !== 'lent' ? vote : { ...vote, abstains: true }
    }
    if ('back' in request) {
      acceptor.release(request.back.key, request.back.id)
      return true
    }
    return request.taken.every((entry) => acceptor.commit(now, entry))
  }

  /** A process that will be an acceptor has the claims before it is ready and others may leave. */
  isSynced(): boolean {
    const isDone = (name: string): boolean => {
      const { hasFetchedAll, isLegacy } = this.transfer(name)
      return hasFetchedAll || isLegacy || this.node.isLost(name)
    }
    const { acceptors } = this.epoch
    return !this.keepsCopy || this.others(acceptors).every(isDone)
  }

  async handOver(_graceMs: number, deadline: number): Promise<void> {
    const { node, acceptor } = this
    const { clock } = node
    this.retiredAt ??= clock.now()
    const since = this.retiredAt
    let isOnlyCopy = false
    while (!acceptor.isEmpty) {
      const successors = this.successors().map((name) => this.transfer(name))
      // Successors that vanish at once are leaving too, as in a shutdown of all. Later ones failed.
      if (successors.length === 0 && clock.now() < since + PATIENCE_MS) return
      if (successors.length === 0) break
      const waiting = successors.filter(({ deliveredAt }) => deliveredAt < since)
      if (waiting.length === 0) return
      isOnlyCopy = successors.every(({ sentCursor }) => sentCursor < acceptor.claims.end)
      const progressAt = Math.max(since, ...waiting.map((each) => each.progressAt))
      if (clock.now() >= Math.min(deadline, progressAt + (isOnlyCopy ? OUTAGE_MS : PATIENCE_MS)))
        break
      await sleep(clock, HAND_OVER_POLL_MS)
    }
    if (!isOnlyCopy) return
    node.logger.warn(
      'This process leaves with claims that it could not hand over. They may be won again.',
    )
  }

  stop(): void {
    this.cancel?.()
  }

  private get keepsCopy(): boolean {
    const { phase, minimum, self, view } = this.node
    const { acceptors } = this.current
    // A member whose state has yet to arrive may be an acceptor.
    const hasRoom = acceptors.length + view.unknown.length < acceptorCount(minimum)
    return acceptors.includes(self.name) || (phase === 'joining' && hasRoom)
  }

  private get leaving(): string[] {
    return this.node.view.active.filter(({ isLeaving }) => isLeaving).map(({ name }) => name)
  }

  /** The processes of the application that are not stuck, joining ones included, by name. */
  private get processes(): string[] {
    const { membership, state, view } = this.node
    const announced = membership.peers.filter(
      ({ name, isStuck }) => !isStuck && state.get(name, STORE) !== undefined,
    )
    return [...new Set([...view.active, ...announced].map(({ name }) => name))].sort()
  }

  /** Without previous acceptors, any process that started with us may be founding the cluster too. */
  private get predecessors(): string[] {
    const { processes } = this
    const remaining = this.previous.filter((name) => processes.includes(name))
    return remaining.length > 0 ? remaining : processes
  }

  private successors(): string[] {
    const stays = (name: string): boolean => this.node.view.standingOf(name)?.isLeaving !== true
    const acceptors = this.epoch.acceptors.filter(stays)
    return acceptors.length > 0 ? acceptors : this.processes.filter(stays)
  }

  private hasCaughtUp(now: number, epoch: Epoch): boolean {
    const { node } = this
    if (!epoch.acceptors.includes(node.self.name)) return true
    const agrees = (name: string): boolean =>
      name === node.self.name ||
      this.transfer(name).agreedIn === epoch ||
      this.transfer(name).isLegacy
    const { predecessors } = this
    const sources = [...predecessors, ...this.leaving]
    // The long log of a new acceptor is mostly a copy of ours, and its own vote defends the rest.
    const progressAt = (name: string): number =>
      sources.includes(name) ? this.transfer(name).progressAt : epoch.since
    const isAwaited = (name: string): boolean =>
      !agrees(name) &&
      node.canReach(name) &&
      now < Math.max(epoch.since, progressAt(name)) + PATIENCE_MS
    return isMajority(predecessors, agrees) && ![...sources, ...epoch.acceptors].some(isAwaited)
  }

  private replicate(): void {
    const { acceptors, isCaughtUp } = this.epoch
    const { keepsCopy } = this
    const sources = [...acceptors, ...this.leaving, ...(isCaughtUp ? [] : this.predecessors)]
    for (const name of this.others(keepsCopy ? this.processes : acceptors)) {
      const transfer = this.transfer(name)
      // Every process is asked once, since it may have been an acceptor on the other side of a split.
      const isSource = sources.includes(name) || !transfer.hasFetchedAll
      if (transfer.isLegacy || (keepsCopy && isSource)) void transfer.run()
    }
  }

  private others(names: readonly string[]): string[] {
    return names.filter((name) => name !== this.node.self.name)
  }

  private transfer(name: string): Transfer {
    const transfer =
      this.transfers.get(name) ?? new Transfer(this.node, this.acceptor, name, () => this.epoch)
    this.transfers.set(name, transfer)
    return transfer
  }
}
