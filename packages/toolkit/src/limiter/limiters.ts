import { Named } from '../common/named.ts'
import { every, sleep } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import type { HealthReason } from '../node/health.ts'
import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer } from '../runtime/runtime.ts'
import { Batcher } from './batcher.ts'
import {
  type Counted,
  Counts,
  KEY_BYTES,
  limiterOf,
  MAX_KEYS,
  overwrites,
  type Take,
} from './counts.ts'
import { Fallback } from './fallback.ts'
import { Handover } from './handover.ts'
import { type Done, Limiter, type LimiterHost, type LimiterOptions, wholeKey } from './limiter.ts'
import { Peers } from './peers.ts'
import { Refusals } from './refusals.ts'
import { Reserves } from './reserves.ts'
import { SlowOwners } from './slow-owners.ts'
import * as wire from './wire.ts'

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

/** How long the owner of a key may take, beyond the way there. The caller's own client waits, too. */
const ANSWER_MS = 50
/** While counts move, the owner has to ask another process, which may be further away. */
const ROUND_TRIPS = 3
const LIFT = 'hearsay:limiter:lift'
const LIFT_TIMEOUT_MS = 1_000
const UPKEEP_MS = 1_000
const SWEPT_PER_UPKEEP = 10_000
const WARN_EVERY_MS = 60_000

/** The limiters of this process, and the keys that it counts for everyone. */
export class Limiters implements Feature {
  private readonly node: ClusterNode
  private readonly peers: Peers
  readonly counts: Counts
  private readonly fallback: Fallback
  private readonly handover: Handover
  private readonly slowOwners: SlowOwners
  private readonly own: Batcher
  private readonly forwarded: Batcher
  private readonly host: LimiterHost
  private readonly byName: Named<Limiter>
  private readonly totals = { allowed: 0, refused: 0, fallbacks: 0 }
  /** The last takes that wait for a fetch. Later ones queue behind them, to keep their order. */
  private queue: Promise<unknown> | undefined
  private warned = { evicted: 0, at: Number.NEGATIVE_INFINITY }
  private hasWarnedOfOptions = false
  private cancelUpkeep: CancelTimer | undefined

  constructor(node: ClusterNode) {
    const { clock } = node
    const peers = new Peers(node)
    this.node = node
    this.peers = peers
    const share = node.memory.shares.limiters
    this.byName = new Named(clock)
    this.counts = new Counts(clock, MAX_KEYS, {
      share,
      entryBytes: KEY_BYTES,
      part: 7 / 8,
      nameOf: limiterOf,
    })
    this.fallback = new Fallback(clock, share)
    this.handover = new Handover(node, peers, this.counts)
    this.slowOwners = new SlowOwners(node)
    this.own = new Batcher(clock, (...batch) => this.send(...batch, false))
    this.forwarded = new Batcher(clock, (...batch) => this.send(...batch, true))
    this.host = {
      clock,
      totals: this.totals,
      refusals: new Refusals(),
      reserves: new Reserves(clock, share),
      checkOpen: () => node.checkOpen('it cannot count a rate limit'),
      count: (take, done) => this.route(take, this.own, done),
      countAndReserve: (take, limit, done) => this.countAndReserve(take, limit, done),
      lift: (name, key) => this.lift(wholeKey(name, key)),
      liftElsewhere: (name, key) => this.liftElsewhere(name, key),
    }
    share.track(() => this.host.refusals.size * KEY_BYTES)
    node.requests.handle(LIFT, (request: unknown) => {
      const [name, key] = Array.isArray(request) ? (request as unknown[]) : []
      if (typeof name === 'string' && typeof key === 'string') this.host.lift(name, key)
      else node.countMalformed()
    })
    peers.respond(wire.COUNT, wire.decodeCount, ({ view, takes }) => {
      if (view === peers.view && this.isSettled) {
        return wire.encodeResults(takes.map((take) => this.count(take)))
      }
      const isForUs = view === peers.view || view === wire.FORWARDED
      const counting = isForUs ? this.fetchAndCount(takes, peers.view) : this.forward(takes)
      return counting.then(wire.encodeResults)
    })
    peers.respond(wire.TAKE, wire.decodeLegacyTakes, async (takes) =>
      wire.encodeLegacyResults(takes, await this.forward(takes)),
    )
  }

  get(name: string, options: LimiterOptions): Limiter {
    this.warnOfUnknown(name, options)
    const known = this.byName.get(name)
    if (known !== undefined) {
      known.change(options)
      return known
    }
    const limiter = new Limiter(name, options, this.host)
    this.byName.keep(name, limiter)
    return limiter
  }

  find(name: string): Limiter | undefined {
    return this.byName.get(name)
  }

  get all(): Iterable<Limiter> {
    return this.byName.values()
  }

  stats(): LimiterStats {
    const { size: keys, evicted } = this.counts.windows
    return { keys, ...this.totals, handedOver: this.handover.moved, evicted }
  }

  start(): void {
    this.handover.announce()
    this.node.view.changes.add(() => this.handover.run())
    this.cancelUpkeep = every(this.node.clock, UPKEEP_MS, () => this.upkeep())
  }

  reasons(): HealthReason[] {
    return this.slowOwners.reasons()
  }

  get longestRoundTripMs(): number {
    return Math.max(0, ...this.node.view.joined.map(({ name }) => this.peers.roundTrips.msTo(name)))
  }

  async handOver(_graceMs: number, deadline: number): Promise<void> {
    const { clock, view } = this.node
    // Takes that were sent before the others learned of our leaving still have to be forwarded.
    if (this.counts.windows.size > 0 && view.active.length > 1) {
      await sleep(clock, 2 * ANSWER_MS + this.longestRoundTripMs)
    }
    await this.handover.finish(deadline)
  }

  losses(): string[] {
    const { windows } = this.counts
    windows.sweep(this.node.clock.now(), windows.size)
    const isLost = windows.size > 0 && this.handover.hasSuccessor
    return isLost
      ? [`the rate limit counts of ${windows.size} keys, which start again from zero`]
      : []
  }

  stop(): void {
    this.cancelUpkeep?.()
  }

  private get isSettled(): boolean {
    return this.queue === undefined && this.peers.progress.unsettled.length === 0
  }

  /** Earlier releases ignored unknown options, so they cannot be refused. */
  private warnOfUnknown(name: string, options: LimiterOptions): void {
    if (this.hasWarnedOfOptions) return
    for (const option in options) {
      if (option === 'limit' || option === 'windowMs') continue
      if (option === 'exact' && typeof (options.exact ?? true) === 'boolean') continue
      this.hasWarnedOfOptions = true
      this.node.logger.warn(
        `The limiter ${JSON.stringify(name)} ignores the option "${option}"; it has limit, windowMs, and exact as true or false.`,
      )
    }
  }

  private lift(key: string): void {
    this.host.refusals.lift(key)
    this.host.reserves.lift(key)
    this.fallback.delete(key)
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
      this.route(take, this.own, done)
      return
    }
    const { amount } = refill
    const answered: Done = (counted, isFromOwner) => {
      if (!isFromOwner) {
        refill.unanswered()
        done(counted, false)
        return
      }
      refill.answered(counted)
      if (counted.allowed) done({ ...counted, count: counted.count - amount }, true)
      else if (counted.count + cost > take.limit) done(counted, true)
      else this.route(take, this.own, done)
    }
    this.route({ ...take, cost: cost + amount, limit }, this.own, answered, take)
  }

  /** @param alone what to count here if the owner does not answer */
  private route(take: Take, batcher: Batcher, done: Done, alone = take): void {
    const { keepAlive, self } = this.node
    const owner = this.peers.otherOwner(take.key)
    if (owner === undefined && this.isSettled && !batcher.has(self.name)) {
      done(this.count(take), true)
      return
    }
    keepAlive.began()
    batcher.add(owner ?? self.name, take, this.peers.view, (counted) => {
      keepAlive.finished()
      if (counted !== undefined) this.fallback.forget(alone)
      done(counted ?? this.countAlone(alone), counted !== undefined)
    })
  }

  /** The sender sees other owners than we do, so the windows may have moved on from here. */
  private forward(takes: readonly Take[]): Promise<Counted[]> {
    return Promise.all(
      takes.map((take) => new Promise<Counted>((done) => this.route(take, this.forwarded, done))),
    )
  }

  private async send(
    member: string,
    takes: readonly Take[],
    view: string,
    isForwarded: boolean,
  ): Promise<Counted[] | undefined> {
    const { peers } = this
    if (member === this.node.self.name) return await this.fetchAndCount(takes, view)
    const isLegacy = peers.isLegacy(member)
    const data = isLegacy
      ? wire.encodeLegacyTakes(takes)
      : wire.encodeCount(isForwarded ? wire.FORWARDED : view, takes)
    const timeoutMs = ANSWER_MS + ROUND_TRIPS * peers.roundTrips.msTo(member)
    const answer = await peers.request(member, isLegacy ? wire.TAKE : wire.COUNT, data, timeoutMs)
    if (answer === undefined) this.slowOwners.timedOut(member)
    return (
      answer && (isLegacy ? wire.decodeLegacyResults(takes, answer) : wire.decodeResults(answer))
    )
  }

  private count(take: Take): Counted {
    const wasEmpty = this.counts.windows.size === 0
    const counted = this.counts.take(take)
    if (wasEmpty) this.handover.announce()
    return counted
  }

  /** @param view the view in which these keys are ours */
  private async fetchAndCount(takes: readonly Take[], view: string): Promise<Counted[]> {
    const fetched = Promise.all([this.queue, this.handover.fetch(takes)]).then(() => undefined)
    this.queue = fetched
    await fetched
    if (this.queue === fetched) this.queue = undefined
    if (view !== this.peers.view) return await this.forward(takes)
    const results = takes.map((take) => this.counts.take(take))
    this.handover.check(takes)
    return results
  }

  private countAlone(take: Take): Counted {
    this.totals.fallbacks++
    if (overwrites(take)) {
      // A block or a deletion must not be lost, so it is handed over when the owner is back.
      this.counts.take(take)
      this.handover.check([take])
    }
    return this.fallback.take(take, Math.max(1, this.node.view.active.length))
  }

  private upkeep(): void {
    const { windows } = this.counts
    const now = this.node.clock.now()
    for (const each of [windows, this.fallback, this.host.refusals, this.host.reserves])
      each.sweep(now, SWEPT_PER_UPKEEP)
    void this.handover.run()
    const dropped = windows.evicted - this.warned.evicted
    if (dropped === 0 || now < this.warned.at + WARN_EVERY_MS) return
    this.warned = { evicted: windows.evicted, at: now }
    this.node.logger.warn(
      `Rate limiters dropped ${dropped} counts early, because this process has room for only ${windows.size} keys: use shorter windows, more processes or a larger heap.`,
    )
  }
}
