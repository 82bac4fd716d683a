import { Named } from '../common/named.ts'
import { text, tuple } from '../common/shapes.ts'
import type { ClusterNode } from '../node/node.ts'
import {
  type Copy,
  type Counted,
  Counts,
  KEY_BYTES,
  limitOf,
  overwrites,
  type Take,
} from './counts.ts'
import { legacyTakes } from './legacy/takes.ts'
import { type Done, Limiter, type LimiterHost, type LimiterOptions, wholeKey } from './limiter.ts'
import type { Kind } from './owned/kind.ts'
import { ANSWER_MS, type Cache, OwnedState } from './owned/owned-state.ts'
import { RoundTrips } from './owned/round-trips.ts'
import { SlowOwners } from './owned/slow-owners.ts'
import { Refusals } from './refusals.ts'
import { Reserves } from './reserves.ts'
import { GuessedWindows } from './seen/guessed-windows.ts'
import { copies, earlierTakes, numberedTakes, results, takes } from './wire.ts'

/** Figures on all limiters of this process. All but `keys` count from its start. */
export interface LimiterStats {
  /** The keys that this process keeps a count for now. */
  readonly keys: number
  /** Calls of `take` here, by their result. The hosts of adapters decide for themselves. */
  readonly allowed: number
  readonly refused: number
  /** Calls that this process counted alone, because the owner of the key did not answer in time. */
  readonly fallbacks: number
  /** Counts that this process has moved to their new owners. */
  readonly handedOver: number
  /** Counts that were dropped early, because this process had too many keys. */
  readonly evicted: number
}

const LIFT = 'hearsay:limiter:lift'
const LIFT_TIMEOUT_MS = 1_000

const KIND: Omit<Kind<Take, Counted, Copy>, 'table'> = {
  name: 'limiter',
  answerMs: ANSWER_MS,
  takes,
  earlierTakes,
  numberedTakes,
  results,
  copies,
  asWindowTake: (take) => take,
  standingAfter: (take, { count, resetAfterMs, setAt }) => ({
    count,
    resetAfterMs,
    isBlocked: false,
    isUsedUp: count >= limitOf(take),
    setAt,
  }),
}

/** The limiters of this process, and the keys that it counts for everyone. */
export class Limiters extends OwnedState<Take, Counted, Copy> {
  readonly counts: Counts
  protected readonly legacy = legacyTakes(this)
  protected readonly caches: readonly Cache[]
  private readonly host: LimiterHost
  private readonly byName: Named<Limiter>
  private readonly totals = { allowed: 0, refused: 0, fallbacks: 0 }

  constructor(node: ClusterNode) {
    const { clock } = node
    const share = node.memory.shares.limiters
    const table = new Counts(clock, share)
    const timings = { roundTrips: new RoundTrips(node), slowOwners: node.add(new SlowOwners(node)) }
    super(node, { ...KIND, table }, { ...timings, logicalClock: table.logicalClock })
    this.counts = table
    const guessed = new GuessedWindows(node, this.peers, this.seen)
    this.seen.onGuess = (key) => guessed.add(key)
    this.byName = new Named(clock)
    this.host = {
      logger: node.logger,
      totals: this.totals,
      refusals: new Refusals(clock),
      reserves: new Reserves(clock, share),
      checkOpen: () => node.checkOpen('it cannot count a rate limit'),
      count: (take, done) => this.count(take, done),
      countAndReserve: (take, limit, done) => this.countAndReserve(take, limit, done),
      lift: (name, key) => this.lift(wholeKey(name, key)),
      liftElsewhere: (name, key) => this.liftElsewhere(name, key),
    }
    this.caches = [table.tombstones, this.host.refusals.byKey, this.host.reserves]
    share.track(() => this.host.refusals.byKey.size * KEY_BYTES)
    node.departures.add(() => this.host.refusals.doubt(clock.now()))
    node.requests.handle(LIFT, tuple(text, text), ([name, key]) => this.host.lift(name, key))
  }

  get(name: string, options: LimiterOptions): Limiter {
    const known = this.byName.get(name)
    if (known !== undefined) {
      known.change(options)
      return known
    }
    const limiter = new Limiter(name, options, this.host)
    this.byName.keep(name, limiter)
    // The others need our time before the first call, which may already meet a stall.
    this.counts.logicalClock.next(this.node.clock.now())
    void this.notices.informNewcomers()
    return limiter
  }

  find(name: string): Limiter | undefined {
    return this.byName.get(name)
  }

  get all(): Iterable<Limiter> {
    return this.byName.values()
  }

  stats(): LimiterStats {
    const { size: keys, evicted } = this.counts.entries
    return { keys, ...this.totals, handedOver: this.handover.moved, evicted }
  }

  protected countAlone(take: Take): Counted {
    this.totals.fallbacks++
    if (overwrites(take)) {
      // A block or a deletion must not be lost, so it is handed over when the owner is back.
      // The others know of it from its announcement, and would take a notice for the owner's.
      this.counts.take(take, () => undefined)
      this.handover.check([take])
    }
    return this.seen.countAlone(take, this.peers.processes)
  }

  protected override upkeep(): void {
    super.upkeep()
    this.counts.logicalClock.catchUp()
    const { refusals } = this.host
    if (refusals.byKey.size === 0) return
    // A `lift` gets lost if its link is missing or breaks, or if its sender goes.
    for (const { openMs } of this.node.linkStates) refusals.doubt(this.node.clock.now() - openMs)
  }

  private lift(key: string): void {
    this.host.refusals.lift(key)
    this.host.reserves.lift(key)
    this.seen.lift(key)
  }

  private liftElsewhere(name: string, key: string): Promise<unknown> {
    const { keepAlive, membership, requests } = this.node
    const options = { timeoutMs: LIFT_TIMEOUT_MS }
    const lifts = membership.peers.map((peer) =>
      requests.request(peer.name, LIFT, [name, key], options),
    )
    return keepAlive.during(Promise.allSettled(lifts))
  }

  /** A reserve is an ordinary take with a higher cost, so owners of every release grant it. */
  private countAndReserve(take: Take, limit: number, done: Done): void {
    const { key, cost } = take
    const isRemote = this.peers.otherOwner(key) !== undefined
    const processes = this.node.view.active.length
    const refill = isRemote ? this.host.reserves.refill({ ...take, limit }, processes) : undefined
    if (refill === undefined) {
      this.count(take, done)
      return
    }
    const { amount } = refill
    this.route({ ...take, cost: cost + amount, limit }, (counted) => {
      if (counted === undefined) {
        refill.unanswered()
        done(this.countAlone(take), false)
        return
      }
      refill.answered(counted)
      if (counted.allowed) done({ ...counted, count: counted.count - amount }, true)
      else if (counted.count + cost > take.limit) done(counted, true)
      else this.count(take, done)
    })
  }

  /**
   * The owner drops a take that is numbered before the key's last reset. If its caller still waits,
   * it may have been made later, so it is repeated once, with a number above that reset.
   */
  private count(take: Take, done: Done, isRepeat = false): void {
    this.route(take, (counted) => {
      if (counted === undefined) done(this.countAlone(take), false)
      else if (!counted.isDropped) done(counted, true)
      else if (isRepeat) done(this.seen.countAlone(take, this.peers.processes), false)
      else this.count({ ...take, at: undefined }, done, true)
    })
  }
}
