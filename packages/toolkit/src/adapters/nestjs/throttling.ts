import { createHash } from 'node:crypto'
import { HearsayError } from '../../common/errors.ts'
import { every, within } from '../../common/timing.ts'
import { LimitAccess } from '../../diagnostics/limit-access.ts'
import { Reserves } from '../../limiter/reserves.ts'
import type { Feature } from '../../node/feature.ts'
import type { HealthReason } from '../../node/health.ts'
import type { ClusterNode } from '../../node/node.ts'
import { HANDLES } from '../../node/view.ts'
import {
  type Copy,
  type Hit,
  HitLog,
  MAX_RESERVE,
  type Recorded,
  reserveMs,
  seconds,
  type ThrottlerRecord,
} from './hit-log.ts'
import { ThrottlerAccess } from './throttler-access.ts'

// These names are part of the wire. HIT takes a Hit, FETCH a key, and STORE a list of copies.
const HIT = 'hearsay:throttler:hit'
const FETCH = 'hearsay:throttler:fetch'
const STORE = 'hearsay:throttler:store'
/** The member state that names the owners to which a process has sent all that is not its own. */
const SETTLED = 'throttler:settled'
/** The member state that says a process takes a Hit with a reserve. */
const RESERVES = 'throttler:reserves'

/** How long to wait for another process, beyond the round trips. The HTTP client waits, too. */
const ANSWER_MS = 250
const NUMBERS_PER_STORE = 20_000
/** Counting alone for so long shows in `health()`, until it has not happened for as long. */
const LASTING_MS = 10_000

/**
 * The owner of a key counts its hits. When the owners change, every process sends its entries to the
 * new ones. Until all have done so, an owner fetches a key that it does not know before it counts.
 */
export class Throttling implements Feature {
  readonly access: ThrottlerAccess
  private readonly node: ClusterNode
  private readonly log: HitLog
  /** Hits that were counted here because their owner did not answer. */
  private readonly fallback: HitLog
  private readonly reserves: Reserves
  private readonly cancelSweep: () => void
  private readonly fetching = new Map<string, Promise<unknown>>()
  private moving: Promise<void> = Promise.resolve()
  private movedFor = ''
  private owners = { names: [] as readonly string[], id: '' }
  private alone = { since: 0, at: Number.NEGATIVE_INFINITY }

  constructor(node: ClusterNode) {
    this.node = node
    this.log = new HitLog(node.clock, node.memory.shares.limiters)
    this.fallback = new HitLog(node.clock, node.memory.shares.limiters)
    this.reserves = new Reserves(node.clock, node.memory.shares.limiters)
    const logs = [this.log, this.fallback]
    this.access = new ThrottlerAccess(node.use(LimitAccess), logs, this.reserves)
    this.cancelSweep = every(node.clock, 1_000, () => {
      for (const each of [...logs, this.reserves]) each.sweep(node.clock.now(), 10_000)
    })
    node.requests.handle(HIT, (hit: unknown) =>
      isRow(hit) && hit.length >= 4 ? this.count(hit as Hit) : this.refuse(),
    )
    node.requests.handle(FETCH, (key: unknown) =>
      typeof key === 'string' ? this.log.take(key) : this.refuse(),
    )
    node.requests.handle(STORE, (copies: unknown) => this.store(copies))
    node.state.set(RESERVES, true)
    node.state.set(HANDLES + HIT, true)
    node.view.changes.add(() => this.rebalance())
  }

  async hit(hit: Hit): Promise<ThrottlerRecord> {
    return (await this.ask(hit)) ?? this.countAlone(hit)
  }

  async hitInexactly(hit: Hit): Promise<ThrottlerRecord> {
    const { node, reserves } = this
    const [key, ttlMs, limit, blockMs] = hit
    node.checkOpen('no request can be counted')
    const wanted = { key, cost: 1, limit, windowMs: reserveMs(hit) }
    const spent = reserves.spend(wanted)
    if (spent !== undefined) {
      const timeToExpire = seconds(spent.resetAfterMs)
      return { totalHits: spent.count, timeToExpire, isBlocked: false, timeToBlockExpire: 0 }
    }
    const owner = node.view.owner(key, HIT) ?? node.self.name
    const grants = owner !== node.self.name && node.state.get(owner, RESERVES) === true
    // Unspent hits count for the whole ttl, in which a process can let several reserves expire.
    const holders = node.view.candidates(HIT).length * (ttlMs / wanted.windowMs + 2)
    const refill = grants && ttlMs > 0 ? reserves.refill(wanted, holders, MAX_RESERVE) : undefined
    if (refill === undefined) return await this.hit(hit)
    const recorded = await this.ask([key, ttlMs, limit, blockMs, refill.amount])
    if (recorded === undefined) {
      refill.unanswered()
      return this.countAlone(hit)
    }
    const { isReserved: allowed = false, totalHits: count, ...record } = recorded
    const resetAfterMs = 1_000 * record.timeToExpire
    refill.answered({ allowed, existed: true, count, resetAfterMs }, wanted.windowMs)
    return { ...record, totalHits: count - (allowed ? refill.amount : 0) }
  }

  stop(): void {
    this.cancelSweep()
  }

  /** Undefined if the owner does not answer. */
  private async ask(hit: Hit): Promise<Recorded | undefined> {
    const { node } = this
    const [key] = hit
    node.checkOpen('no request can be counted')
    const pick = (): string | undefined => node.view.owner(key, HIT)
    const owner = pick()
    if (owner === node.self.name) return await this.count(hit)
    if (owner === undefined || !node.canReach(owner)) return undefined
    // The owner may have to fetch first.
    const timeoutMs = 2 * this.timeoutMs(owner)
    const asking = node.requests.request({ key, pick }, HIT, hit, { timeoutMs })
    return await node.keepAlive.during(asking).then(
      (record) => record as Recorded,
      () => undefined,
    )
  }

  reasons(): readonly HealthReason[] {
    const { since, at } = this.alone
    if (at - since < LASTING_MS || this.node.clock.now() - at > LASTING_MS) return []
    const message =
      'The owners of throttled keys do not answer, so this process allows only its share of each limit. Check the links between the processes.'
    return [{ code: 'limiter-fallback', message }]
  }

  handOver(): Promise<void> {
    return this.rebalance()
  }

  private get ownersId(): string {
    const names = this.node.view.candidates(HIT)
    if (names !== this.owners.names) {
      const id = createHash('sha256').update(JSON.stringify(names)).digest('base64').slice(0, 16)
      this.owners = { names, id }
    }
    return this.owners.id
  }

  private async count(hit: Hit): Promise<Recorded> {
    const [key] = hit
    this.access.addOf(key)
    const fetching = this.fetching.get(key) ?? (this.log.has(key) ? undefined : this.fetch(key))
    if (fetching === undefined) return this.log.add(hit)
    await fetching
    const record = this.log.add(hit)
    // The owners may have changed again meanwhile.
    void this.move([key])
    return record
  }

  private fetch(key: string): Promise<unknown> | undefined {
    const { node, ownersId } = this
    const unsettled = node.view.active.filter(
      ({ name }) =>
        name !== node.self.name &&
        node.state.get(name, HANDLES + HIT) !== undefined &&
        node.state.get(name, SETTLED) !== ownersId &&
        node.canReach(name),
    )
    if (unsettled.length === 0) return undefined
    const fetchFrom = async ({ name }: { readonly name: string }): Promise<void> => {
      // A late answer is the only copy, so it is still awaited after the hit has stopped waiting.
      const answer = node.requests.request(name, FETCH, key).then((copies) => this.store(copies))
      await within(node.clock, this.timeoutMs(name), answer)
    }
    const fetching = Promise.allSettled(unsettled.map(fetchFrom))
    this.fetching.set(key, fetching)
    return fetching.finally(() => this.fetching.delete(key))
  }

  private store(copies: unknown): void {
    if (!Array.isArray(copies) || !copies.every(isRow)) this.refuse()
    for (const copy of copies as Copy[]) {
      this.access.addOf(copy[0])
      this.log.merge(copy)
    }
  }

  private rebalance(): Promise<void> {
    const { ownersId } = this
    if (ownersId === this.movedFor) return this.moving
    this.movedFor = ownersId
    this.moving = this.moving.then(async () => {
      const isDone = await this.move(this.log.keys())
      if (isDone && !this.node.isClosed) this.node.state.set(SETTLED, ownersId)
    })
    return this.moving
  }

  /** Sends those of the keys that others own. Returns whether all of them arrived. */
  private async move(keys: readonly string[]): Promise<boolean> {
    const { node } = this
    const byOwner = new Map<string, string[]>()
    for (const key of keys) {
      const owner = node.view.owner(key, HIT) ?? node.self.name
      if (owner === node.self.name) continue
      const list = byOwner.get(owner) ?? []
      byOwner.set(owner, list)
      list.push(key)
    }
    const results = await Promise.all([...byOwner].map(([owner, list]) => this.send(owner, list)))
    return results.every(Boolean)
  }

  private async send(owner: string, keys: string[]): Promise<boolean> {
    while (keys.length > 0) {
      const copies: Copy[] = []
      for (let size = 0; size < NUMBERS_PER_STORE && keys.length > 0; ) {
        for (const copy of this.log.take(keys.pop() ?? '')) {
          copies.push(copy)
          size += copy.length
        }
      }
      try {
        await this.node.requests.request(owner, STORE, copies)
      } catch (error) {
        // Hits that count twice would block a client that did nothing wrong.
        if (!(error as HearsayError).mayHaveRun) this.store(copies)
        return false
      }
    }
    return true
  }

  private countAlone([key, ttlMs, limit, blockMs]: Hit): ThrottlerRecord {
    const now = this.node.clock.now()
    this.alone = { since: now - this.alone.at > LASTING_MS ? now : this.alone.since, at: now }
    const share = Math.floor(limit / Math.max(1, this.node.view.candidates(HIT).length))
    return this.fallback.add([key, ttlMs, Math.min(limit, Math.max(1, share)), blockMs])
  }

  private timeoutMs(name: string): number {
    const link = this.node.linkStates.find(({ member }) => member === name)
    return ANSWER_MS + 2 * (link?.roundTripMs ?? ANSWER_MS)
  }

  private refuse(): never {
    this.node.countMalformed()
    throw new HearsayError('ERR_DATA', 'The request is malformed.')
  }
}

/** A hit or a copy: a key, and then at least two numbers. */
function isRow(row: unknown): row is readonly unknown[] {
  if (!Array.isArray(row) || row.length < 3) return false
  return row.every((each, index) =>
    index === 0 ? typeof each === 'string' : Number.isFinite(each),
  )
}
