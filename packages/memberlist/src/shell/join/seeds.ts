import { backoff } from '../../backoff.ts'
import { isGone, isHearsayIncarnation } from '../../core/index.ts'
import { limits } from '../../limits.ts'
import { endpointText } from '../../transport/address.ts'
import { parseJoinAddress } from '../../transport/join-address.ts'
import type { Endpoint } from '../../transport/transport.ts'
import type { Member } from '../member.ts'
import type { MemberlistNode } from '../node.ts'
import type { JoinOutcome, Target } from './join.ts'

/**
 * A seed is an endpoint to which a join address resolves. After a seed's member has failed or left,
 * we expect a process to restart at that address for this long.
 */
const AWAITED_MS = 600_000
/** The interval between attempts to join a seed that is expected to restart. */
export const SEED_INTERVAL_MS = 2_000
/**
 * Most restarts take less than this time. For this long after a seed's member has failed or left,
 * the retry interval is `SOON_INTERVAL_MS`, so that the cluster reaches the new process soon after
 * it starts.
 */
const SOON_MS = 60_000
const SOON_INTERVAL_MS = 500
/**
 * Roughly how many members of the cluster try, in each interval, to join a seed whose member has
 * failed or left.
 */
export const WATCHERS = 3
/** How many seeds a member tries at once. Otherwise many seeds that end for good cause a flood. */
const SEEDS_PER_TURN = 3
/**
 * The base delay before the next join attempt, after a process has answered at the address of a Go
 * member that had failed or left. `Seeds.answered` lengthens it in proportion to the cluster's
 * size.
 */
const answeredPauseMs = backoff(1_000, 30_000)

const MAX_DEPARTED = 64
const LONG_AGO = Number.NEGATIVE_INFINITY

type Change = { readonly member: Member; readonly previous?: Member }

/** The member that saved a list of peer addresses before a restart. */
export interface SavedBy {
  /** The name of the member that saved the addresses, or undefined if it is not known. */
  readonly name?: string | undefined
  /**
   * Called once if the member that saved the addresses is still running, which means that this
   * process was started from a copy of its data.
   */
  readonly onCopy?: (original: string) => void
}

interface Seed {
  /** The join address that resolved to this seed. */
  readonly address: string
  /** The name of the member that was at this endpoint and has failed or left. */
  former: string | undefined
  /**
   * When the member at this endpoint failed or left. It is `LONG_AGO` if the endpoint has not lost
   * its member, or if we cancelled the wait for a restart.
   */
  vacatedAt: number
  /** The time at which this endpoint stops counting as a seed. */
  listedUntil: number
  /**
   * Whether a join address has resolved to this endpoint. Otherwise we know the endpoint only from
   * the addresses that were saved before a restart.
   */
  isListed?: boolean
  /**
   * The backoff state for retries. It is set only if the member that failed or left is a Go
   * program.
   */
  go?: GoVacancy | undefined
}

interface GoVacancy {
  /** How often a process has answered at this endpoint since the member departed. */
  answers: number
  /** The seed is not retried before this time. */
  pausedUntil: number
  /** Whether the member has left for good. See `Seeds.dismiss`. */
  isDismissed: boolean
}

/**
 * Tracks the addresses at which this member looks for other members: its join addresses, the
 * endpoints that they resolve to (the seeds), and the addresses of members that have failed or
 * left. A seed that has lost its member is "vacant", and is "awaited" while we expect it to
 * restart. Awaited seeds are tried often, since a restarted seed often knows no address but its
 * own.
 *
 * It keeps `limits.reconnectTargets` addresses and seeds, and `MAX_DEPARTED` departed members. The
 * oldest are dropped first.
 */
export class Seeds {
  savedBy: SavedBy = {}
  private readonly node: MemberlistNode
  private readonly vacated: () => void
  /** The expiry time of each join address, whether the address resolves or not. */
  private readonly listedUntil = new Map<string, number>()
  private readonly byEndpoint = new Map<string, Seed>()
  private readonly departures = new Map<string, { member: Member; at: number }>()
  /**
   * The peers that were saved before our restart. `addresses` has the strings given to `restore`,
   * and `byName` maps each peer's name to its host and port.
   */
  private readonly saved = { addresses: new Set<string>(), byName: new Map<string, string>() }

  /** @param vacated called when the member at a seed's endpoint has failed or left */
  constructor(node: MemberlistNode, vacated: () => void) {
    this.node = node
    this.vacated = vacated
    node.events.emitter.on('leave', this.onDeparture).on('fail', this.onDeparture)
  }

  /**
   * See `MemberlistInternals.restore`. An address without a name cannot be checked, so it is treated as an
   * ordinary join address.
   */
  restore(addresses: readonly string[], savedBy: SavedBy): void {
    this.savedBy = savedBy
    for (const address of addresses) {
      const { name, ...endpoint } = parseJoinAddress(address, this.node.snapshots.local.port)
      if (name === undefined) continue
      this.saved.addresses.add(address)
      this.saved.byName.set(name, this.keyOf(endpoint))
    }
  }

  isOnlySaved({ address, resolved }: Target): boolean {
    return this.saved.addresses.has(address) && this.at(resolved)?.isListed !== true
  }

  /**
   * Compares the endpoint with the one saved for this name. Undefined if the name was not saved.
   */
  savedAt(name: string, endpoint: Endpoint): 'same address' | 'other address' | undefined {
    const key = this.saved.byName.get(name)
    if (key === undefined) return undefined
    return key === this.keyOf(endpoint) ? 'same address' : 'other address'
  }

  /** Whether any join address leads to an alive or suspected member, which may be this member. */
  get hasListedMember(): boolean {
    const members = this.node.engine.members()
    return members.some(({ record, state }) => !isGone(state) && this.at(record)?.isListed)
  }

  /**
   * Records a join address for `search`. Unlike `add`, this does not watch its endpoints for
   * restarts.
   */
  list(address: string, listedUntil: number): void {
    const until = Math.max(this.listedUntil.get(address) ?? LONG_AGO, listedUntil)
    setNewest(this.listedUntil, address, until, limits.reconnectTargets)
  }

  add(found: readonly JoinOutcome[], listedUntil: number): void {
    // Finding the moved seeds scans all seeds, and only a new endpoint needs them.
    let moved: Set<Seed> | undefined
    for (const { address, resolved } of found) {
      this.list(address, listedUntil)
      if (resolved === undefined) continue
      if (this.byEndpoint.size === 0) this.node.events.emitter.on('update', this.onArrival)
      const key = this.keyOf(resolved)
      let seed = this.byEndpoint.get(key)
      if (seed === undefined) {
        moved ??= this.movedFrom(found)
        seed = this.seedAt(resolved, address, moved)
      }
      seed.listedUntil = Math.max(seed.listedUntil, listedUntil)
      seed.isListed ||= !this.saved.addresses.has(address)
      setNewest(this.byEndpoint, key, seed, limits.reconnectTargets)
    }
  }

  joinAddresses(): string[] {
    const now = this.node.clock.now()
    return [...this.listedUntil].flatMap(([address, until]) => (now < until ? address : []))
  }

  /** Returns the recently departed members, which may restart at their addresses, latest first. */
  departed(): Member[] {
    const since = this.node.clock.now() - AWAITED_MS
    return [...this.departures.values()]
      .flatMap(({ member, at }) => (at > since ? member : []))
      .reverse()
  }

  /** Returns the name of the last member that departed from this endpoint. */
  departedFrom(endpoint: Endpoint): string | undefined {
    return this.departures.get(this.keyOf(endpoint))?.member.name
  }

  /** Whether any seed is expected to restart. */
  get hasAwaited(): boolean {
    return this.vacantWithin(AWAITED_MS).length > 0
  }

  /**
   * Chooses the awaited seeds to try now, at most `SEEDS_PER_TURN`. The one that lost its member
   * last is the most likely to restart, so it is always among them. The others are random.
   */
  nextTurn(): { addresses: string[]; includes: (endpoint: Endpoint) => boolean } {
    const waiting = [...this.byEndpoint.values()].filter((seed) => this.isAwaited(seed))
    waiting.sort((one, other) => other.vacatedAt - one.vacatedAt)
    const chosen = waiting.splice(0, waiting.length > SEEDS_PER_TURN ? 1 : SEEDS_PER_TURN)
    while (waiting.length > 0 && chosen.length < SEEDS_PER_TURN) {
      chosen.push(...waiting.splice(this.node.randomInt(waiting.length), 1))
    }
    const skipped = new Set(waiting)
    return {
      addresses: [...new Set(chosen.map(({ address }) => address))],
      // The turn's lookup may find a seed that has moved, which `chosen` cannot contain.
      includes: (endpoint) => {
        const seed = this.at(endpoint)
        return seed !== undefined && this.isAwaited(seed) && !skipped.has(seed)
      },
    }
  }

  /**
   * How long to wait before we try again to join the seeds that are expected to restart. While no
   * join address leads to a member, a restarted seed cannot find the cluster by itself, and soon
   * serves without the cluster's state. So the interval then stays short.
   */
  get intervalMs(): number {
    const isUrgent = this.vacantWithin(SOON_MS).length > 0 || !this.hasListedMember
    return isUrgent ? SOON_INTERVAL_MS : SEED_INTERVAL_MS
  }

  /**
   * Records that a process has answered at the address of a seed that had failed or left.
   *
   * If the seed was a Go program, we slow down our retries. Such a program may keep running long
   * after it has left, and it sends its whole state on each attempt.
   *
   * We do not slow down for a hearsay seed. After a restart, it waits only briefly for the cluster
   * to contact it, and then starts to serve on its own.
   */
  answered(endpoint: Endpoint): void {
    const { clock, engine } = this.node
    const go = this.at(endpoint)?.go
    if (go === undefined) return
    const sharers = Math.max(1, engine.statistics().members.alive / WATCHERS)
    go.pausedUntil = clock.now() + answeredPauseMs(go.answers++) * sharers
  }

  /** Stops retrying a departed Go member's address until a member appears there again. */
  dismiss(name: string): void {
    for (const seed of this.byEndpoint.values()) {
      if (seed.former !== name || seed.go === undefined) continue
      seed.go.isDismissed = true
      seed.vacatedAt = LONG_AGO
    }
    for (const [key, { member }] of this.departures) {
      if (member.name === name && !isHearsayIncarnation(member.incarnation))
        this.departures.delete(key)
    }
  }

  /** See `MemberlistInternals.forget`. */
  forget(name: string, mayDrop: (address: string) => boolean): string[] {
    const seeds = [...this.byEndpoint]
    const leadsOnlyThere = (address: string): boolean => {
      const own = seeds.filter(([, seed]) => seed.address === address)
      const isVacated = own.length > 0 && own.every(([, { former }]) => former === name)
      return isVacated || address.startsWith(`${name}/`)
    }
    const dropped = [...this.listedUntil.keys()].filter(leadsOnlyThere).filter(mayDrop)
    for (const address of dropped) this.listedUntil.delete(address)
    for (const [key, { address }] of seeds) {
      if (dropped.includes(address)) this.byEndpoint.delete(key)
    }
    for (const [key, { member }] of this.departures) {
      if (member.name === name && this.departures.delete(key)) dropped.push(`${name}/${key}`)
    }
    return dropped
  }

  isDismissed(endpoint: Endpoint): boolean {
    return this.at(endpoint)?.go?.isDismissed === true
  }

  /** Undoes `dismiss`, because the application has asked to join this endpoint. */
  readmit(endpoint: Endpoint): void {
    const go = this.at(endpoint)?.go
    if (go !== undefined) go.isDismissed = false
  }

  /** Stops expecting a restart at this endpoint. */
  giveUp(endpoint: Endpoint): void {
    const seed = this.at(endpoint)
    if (seed !== undefined) seed.vacatedAt = LONG_AGO
  }

  at(endpoint: Endpoint): Seed | undefined {
    return this.byEndpoint.get(this.keyOf(endpoint))
  }

  private isAwaited(seed: Seed): boolean {
    const isPaused = this.node.clock.now() < (seed.go?.pausedUntil ?? LONG_AGO)
    return !isPaused && this.isVacantWithin(seed, AWAITED_MS)
  }

  private vacantWithin(durationMs: number): Seed[] {
    return [...this.byEndpoint.values()].filter((seed) => this.isVacantWithin(seed, durationMs))
  }

  private isVacantWithin({ vacatedAt, listedUntil }: Seed, durationMs: number): boolean {
    return this.node.clock.now() < Math.min(vacatedAt + durationMs, listedUntil)
  }

  /** Returns the seeds that are expected to restart, but are missing from this lookup's results. */
  private movedFrom(found: readonly JoinOutcome[]): Set<Seed> {
    const moved = new Set(this.vacantWithin(AWAITED_MS))
    if (moved.size === 0) return moved
    for (const { resolved } of found) {
      const seed = resolved && this.at(resolved)
      if (seed !== undefined) moved.delete(seed)
    }
    return moved
  }

  /**
   * Creates the seed for a newly resolved endpoint. If the same DNS name used to resolve to a seed
   * whose member has failed or left, we expect that member to restart at the new endpoint instead.
   */
  private seedAt({ host, port }: Endpoint, address: string, moved: Set<Seed>): Seed {
    const seed = { address, former: undefined, vacatedAt: LONG_AGO, listedUntil: LONG_AGO }
    const before = [...moved].find((each) => each.address === address)
    if (before === undefined) return seed
    const { vacatedAt, listedUntil } = before
    moved.delete(before)
    before.vacatedAt = LONG_AGO
    return this.node.engine.isAliveAt(host, port) ? seed : { ...seed, vacatedAt, listedUntil }
  }

  private readonly onDeparture = ({ member }: Change): void => {
    if (member.local) return
    const departure = { member, at: this.node.clock.now() }
    setNewest(this.departures, this.keyOf(member), departure, MAX_DEPARTED)
    this.setFormer(member, member)
  }

  private readonly onArrival = ({ member, previous }: Change): void => {
    if (previous !== undefined && this.keyOf(previous) !== this.keyOf(member)) {
      this.setFormer(previous, previous)
    }
    this.setFormer(member, undefined)
  }

  private setFormer(endpoint: Endpoint, former: Member | undefined): void {
    const seed = this.at(endpoint)
    if (seed === undefined || this.node.isClosed) return
    // The endpoint is not vacant if a new member is already there, which can happen before we
    // notice that the previous member has failed.
    const isVacant =
      former !== undefined && !this.node.engine.isAliveAt(endpoint.host, endpoint.port)
    seed.former = isVacant ? former.name : undefined
    const isGo = isVacant && !isHearsayIncarnation(former.incarnation)
    seed.go = isGo ? { answers: 0, pausedUntil: LONG_AGO, isDismissed: false } : undefined
    seed.vacatedAt = isVacant ? this.node.clock.now() : LONG_AGO
    this.listenWhileVacant()
    if (isVacant) this.vacated()
  }

  /**
   * Listens for arriving members only while some seed has lost its member. Listening is costly:
   * each `join` event needs a `Member` object, and creating those takes a third of the time of a
   * large join.
   *
   * We listen for `alive` too. A seed's new member may already be listed as suspected, and then
   * causes no `join` event.
   */
  private listenWhileVacant(): void {
    const { emitter } = this.node.events
    emitter.off('join', this.onArrival).off('alive', this.onArrival)
    const isVacant = (seed: Seed): boolean => seed.former !== undefined || seed.vacatedAt > LONG_AGO
    if (this.byEndpoint.values().some(isVacant)) {
      emitter.on('join', this.onArrival).on('alive', this.onArrival)
    }
  }

  /**
   * Maps localhost to our advertised host, because a seed on this machine advertises that host too.
   */
  private keyOf({ host, port }: Endpoint): string {
    const isLocalhost = host === '127.0.0.1' || host === '::1'
    return endpointText(isLocalhost ? this.node.snapshots.local.host : host, port)
  }
}

function setNewest<Value>(map: Map<string, Value>, key: string, value: Value, limit: number): void {
  map.delete(key)
  map.set(key, value)
  const [oldest] = map.keys()
  if (map.size > limit) map.delete(oldest)
}
