import { Named } from '../common/named.ts'
import { text, tuple } from '../common/shapes.ts'
import { noticeAtJoin } from '../node/members/join-notice.ts'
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
import { type Done, Limiter, type LimiterHost, type LimiterOptions, wholeKey } from './limiter.ts'
import type { Kind } from './owned/kind.ts'
import { ANSWER_MS, type Cache, OwnedState } from './owned/owned-state.ts'
import { RoundTrips } from './owned/round-trips.ts'
import { SlowOwners } from './owned/slow-owners.ts'
import { Refusals } from './refusals.ts'
import { Reserves } from './reserves.ts'
import { GuessedWindows } from './seen/guessed-windows.ts'
import { copies, results, takes } from './wire.ts'

/**
 * Statistics for all limiters of this process. Except for `keys`, they are totals since the process
 * started.
 */
export interface LimiterStats {
  /** The number of keys whose counts this process currently keeps. */
  readonly keys: number
  /**
   * The number of `take` calls in this process that were allowed. `refused` counts the rest. Calls
   * through adapters are not included, because the libraries that they plug into decide those.
   */
  readonly allowed: number
  readonly refused: number
  /**
   * The number of calls that this process counted locally, because the key's owner gave no usable
   * answer in time.
   */
  readonly fallbacks: number
  /** The number of keys whose counts this process has handed over to other processes. */
  readonly handedOver: number
  /** The number of counts that were dropped early, because this process had too many keys. */
  readonly evicted: number
}

const LIFT = 'hearsay:limiter:lift'
/** In place of a limiter's name, which is never empty, this says that any key may have been reset. */
const ANY = ''
const LIFT_TIMEOUT_MS = 1_000

const KIND: Omit<Kind<Take, Counted, Copy>, 'table'> = {
  name: 'limiter',
  answerMs: ANSWER_MS,
  takes,
  isNumbered: true,
  results,
  copies,
  asWindowTake: (take) => take,
  stateAfter: (take, { count, resetAfterMs, setAt }) => ({
    count,
    resetAfterMs,
    isBlocked: false,
    isUsedUp: count >= limitOf(take),
    setAt,
  }),
}

/** The limiters of this process, and the counts of the keys that it owns for the whole cluster. */
export class Limiters extends OwnedState<Take, Counted, Copy> {
  readonly counts: Counts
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
      totals: this.totals,
      refusals: new Refusals(clock),
      reserves: new Reserves(clock, share),
      lateCalls: node.lateCalls,
      checkOpen: () => node.checkOpen('it cannot count a rate limit'),
      count: (take, done) => this.count(take, done),
      countAndReserve: (take, limit, done) => this.countAndReserve(take, limit, done),
      lift: (name, key) => this.lift(wholeKey(name, key)),
      liftElsewhere: (name, key) => this.liftElsewhere(name, key),
    }
    this.caches = [table.tombstones, this.host.refusals.byKey, this.host.reserves]
    share.track(() => this.host.refusals.byKey.size * KEY_BYTES)
    // A departed process may have reset a key without telling us. We could then be refusing that
    // key wrongly, so mark the cached refusals for a recheck with their keys' owners.
    node.departures.add(() => this.host.refusals.doubt(clock.now()))
    // A process that returns after we declared it failed was told of no resets in the meantime.
    noticeAtJoin(node, LIFT, [ANY, ''], () => this.host.refusals.lifts > 0)
    node.requests.handle(LIFT, tuple(text, text), ([name, key]) => {
      if (name === ANY) this.host.refusals.doubt(clock.now())
      else this.host.lift(name, key)
    })
  }

  get(name: string, options: LimiterOptions): Limiter {
    const known = this.byName.get(name)
    if (known !== undefined) {
      known.change(options)
      return known
    }
    const limiter = new Limiter(name, options, this.host)
    this.byName.keep(name, limiter)
    // Send our logical time to the other processes now, before the limiter's first call. If a key's
    // owner stalls, the processes order their calls by logical time, so their clocks must already
    // agree.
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
      // A `set` or `delete` must not be lost just because the key's owner did not answer. Store it
      // in our own table, so that it is handed over once the owner answers again.
      //
      // The no-op callback suppresses the usual notice to the other processes. They were already
      // told when the owner's answer was late, and they would mistake our notice for the owner's.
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
    // While a link was down, we may have missed a message that a key was reset. We would then keep
    // refusing that key until its window ends. So after a link has opened, mark the cached refusals
    // for a recheck.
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

  /**
   * Counts an operation. If another process owns the key, it may also reserve part of the key's
   * limit for this process to spend later. The request for a reserve is an ordinary operation with
   * a higher cost.
   */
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
   * Sends an operation to the process that owns its key. The owner may drop a delayed operation
   * whose logical time is before the key's last `set` or `delete`. But our logical clock may just
   * have been behind, and the caller is still waiting, so a dropped operation is repeated once with
   * a later time. If it is dropped again, it is counted locally.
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
