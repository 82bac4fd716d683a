import { backoff } from '../../backoff.ts'
import { isGone, isHearsayIncarnation } from '../../core/index.ts'
import { limits } from '../../limits.ts'
import { endpointText } from '../../transport/address.ts'
import { parseJoinAddress } from '../../transport/join-address.ts'
import type { Endpoint } from '../../transport/transport.ts'
import type { Member } from '../member.ts'
import type { MemberlistNode } from '../node.ts'
import type { JoinOutcome, Target } from './join.ts'

/** For this long after its member has gone, a process is expected to restart at its address. */
const AWAITED_MS = 600_000
/** How often it is tried meanwhile. */
const INTERVAL_MS = 2_000
/** Most restarts take less than this. Such a seed should be called in its first second. */
const SOON_MS = 60_000
const SOON_INTERVAL_MS = 500
/** About how many members of the cluster try a seed that has gone, in each interval. */
export const WATCHERS = 3
/** The pause after a Go seed has answered without becoming a member again. */
const answeredPauseMs = backoff(1_000, 30_000)

const MAX_DEPARTED = 64
const LONG_AGO = Number.NEGATIVE_INFINITY

type Change = { readonly member: Member; readonly previous?: Member }

/** The member that saved addresses before a restart. */
export interface SavedBy {
  /** Undefined if it is not known. */
  readonly name?: string | undefined
  /** Called once if that member still runs. */
  readonly onCopy?: (original: string) => void
}

interface Seed {
  /** The join address that resolved to it. */
  readonly address: string
  /** The member that was there and has gone. */
  former: string | undefined
  /** When it lost its member, if it still has none. */
  vacatedAt: number
  /** After this time it is no longer a join address. */
  listedUntil: number
  /** Whether an address other than a saved one has resolved to it. */
  isListed?: boolean
  /** Set while the former member is a Go program. */
  go?: GoVacancy | undefined
}

interface GoVacancy {
  /** How often a process has answered at this endpoint since the member departed. */
  answers: number
  /** The seed is not awaited before this time. */
  pausedUntil: number
  /** Whether the member has left for good. See `Seeds.dismiss`. */
  isDismissed: boolean
}

/**
 * Where a member looks for others: its join addresses, the endpoints that they resolve to (the seeds),
 * and the addresses of members that have departed. A seed that has lost its member is tried more
 * often, since a restarted seed often knows no address but its own.
 *
 * Bound: `limits.reconnectTargets` addresses and seeds, and `MAX_DEPARTED`. The oldest go first.
 */
export class Seeds {
  savedBy: SavedBy = {}
  private readonly node: MemberlistNode
  private readonly vacated: () => void
  /** Until when each address is a join address, whether it resolves or not. */
  private readonly listedUntil = new Map<string, number>()
  private readonly byEndpoint = new Map<string, Seed>()
  private readonly departures = new Map<string, { member: Member; at: number }>()
  /** The members from before our restart: their addresses as given, and their endpoints by name. */
  private readonly saved = { addresses: new Set<string>(), byName: new Map<string, string>() }

  /** @param vacated called when a seed has lost its member */
  constructor(node: MemberlistNode, vacated: () => void) {
    this.node = node
    this.vacated = vacated
    node.events.emitter.on('leave', this.went).on('fail', this.went)
  }

  /** See `Memberlist.restore`. An address without a name cannot be checked, and is a join address. */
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

  /** Where a member of this name was before our restart. Undefined if we knew none. */
  savedAt(name: string, endpoint: Endpoint): 'same address' | 'other address' | undefined {
    const key = this.saved.byName.get(name)
    if (key === undefined) return undefined
    return key === this.keyOf(endpoint) ? 'same address' : 'other address'
  }

  /** Whether a join address leads to a present member, which may be this one. */
  get hasListedMember(): boolean {
    const members = this.node.engine.members()
    return members.some(({ record, state }) => !isGone(state) && this.at(record)?.isListed)
  }

  /** Makes it a join address for a search. Only `add` has its endpoints watched. */
  list(address: string, listedUntil: number): void {
    const until = Math.max(this.listedUntil.get(address) ?? LONG_AGO, listedUntil)
    setNewest(this.listedUntil, address, until, limits.reconnectTargets)
  }

  add(found: readonly JoinOutcome[], listedUntil: number): void {
    const moved = this.movedFrom(found)
    for (const { address, resolved } of found) {
      this.list(address, listedUntil)
      if (resolved === undefined) continue
      if (this.byEndpoint.size === 0) this.node.events.emitter.on('update', this.came)
      const key = this.keyOf(resolved)
      const seed = this.byEndpoint.get(key) ?? this.seedAt(resolved, address, moved)
      seed.listedUntil = Math.max(seed.listedUntil, listedUntil)
      seed.isListed ||= !this.saved.addresses.has(address)
      setNewest(this.byEndpoint, key, seed, limits.reconnectTargets)
    }
  }

  joinAddresses(): string[] {
    const now = this.node.clock.now()
    return [...this.listedUntil].flatMap(([address, until]) => (now < until ? address : []))
  }

  /** The members that may be about to restart where they were, the latest departure first. */
  departed(): Member[] {
    const since = this.node.clock.now() - AWAITED_MS
    return [...this.departures.values()]
      .flatMap(({ member, at }) => (at > since ? member : []))
      .reverse()
  }

  /** The name of the last member that has departed from there. */
  departedFrom(endpoint: Endpoint): string | undefined {
    return this.departures.get(this.keyOf(endpoint))?.member.name
  }

  /** The join addresses of the seeds that are expected to restart. */
  awaited(): string[] {
    return [...new Set(this.vacantWithin(AWAITED_MS).map(({ address }) => address))]
  }

  /** The time until those should be tried again. */
  get intervalMs(): number {
    return this.vacantWithin(SOON_MS).length > 0 ? SOON_INTERVAL_MS : INTERVAL_MS
  }

  isAwaited(endpoint: Endpoint): boolean {
    const seed = this.at(endpoint)
    if (seed === undefined || this.node.clock.now() < (seed.go?.pausedUntil ?? LONG_AGO))
      return false
    return this.isVacantWithin(seed, AWAITED_MS)
  }

  /**
   * Records that a process has answered at a vacant seed. A Go member that has left may run on for
   * long, and sends its whole state each time, so it is asked less and less often. A hearsay seed gets
   * no pause, because after a restart it waits only briefly to be found before it serves alone.
   */
  answered(endpoint: Endpoint): void {
    const { clock, engine } = this.node
    const go = this.at(endpoint)?.go
    if (go === undefined) return
    const sharers = Math.max(1, engine.statistics().members.alive / WATCHERS)
    go.pausedUntil = clock.now() + answeredPauseMs(go.answers++) * sharers
  }

  /** If this departed member is a Go program, its address is not tried until a member is there again. */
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

  isDismissed(endpoint: Endpoint): boolean {
    return this.at(endpoint)?.go?.isDismissed === true
  }

  /** Undoes `dismiss`, because the application has asked to join this endpoint. */
  readmit(endpoint: Endpoint): void {
    const go = this.at(endpoint)?.go
    if (go !== undefined) go.isDismissed = false
  }

  /** Stops expecting a restart there. */
  giveUp(endpoint: Endpoint): void {
    const seed = this.at(endpoint)
    if (seed !== undefined) seed.vacatedAt = LONG_AGO
  }

  at(endpoint: Endpoint): Seed | undefined {
    return this.byEndpoint.get(this.keyOf(endpoint))
  }

  private vacantWithin(durationMs: number): Seed[] {
    return [...this.byEndpoint.values()].filter((seed) => this.isVacantWithin(seed, durationMs))
  }

  private isVacantWithin({ vacatedAt, listedUntil }: Seed, durationMs: number): boolean {
    return this.node.clock.now() < Math.min(vacatedAt + durationMs, listedUntil)
  }

  /** The awaited seeds that this lookup has not found. */
  private movedFrom(found: readonly JoinOutcome[]): Set<Seed> {
    const moved = new Set(this.vacantWithin(AWAITED_MS))
    if (moved.size === 0) return moved
    for (const { resolved } of found) {
      const seed = resolved && this.at(resolved)
      if (seed !== undefined) moved.delete(seed)
    }
    return moved
  }

  /** A new endpoint. If its name has led to an awaited seed so far, that seed is now awaited here. */
  private seedAt({ host, port }: Endpoint, address: string, moved: Set<Seed>): Seed {
    const seed = { address, former: undefined, vacatedAt: LONG_AGO, listedUntil: LONG_AGO }
    const before = [...moved].find((each) => each.address === address)
    if (before === undefined) return seed
    const { vacatedAt, listedUntil } = before
    moved.delete(before)
    before.vacatedAt = LONG_AGO
    return this.node.engine.isAliveAt(host, port) ? seed : { ...seed, vacatedAt, listedUntil }
  }

  private readonly went = ({ member }: Change): void => {
    if (member.local) return
    const departure = { member, at: this.node.clock.now() }
    setNewest(this.departures, this.keyOf(member), departure, MAX_DEPARTED)
    this.setFormer(member, member)
  }

  private readonly came = ({ member, previous }: Change): void => {
    if (previous !== undefined && this.keyOf(previous) !== this.keyOf(member)) {
      this.setFormer(previous, previous)
    }
    this.setFormer(member, undefined)
  }

  private setFormer(endpoint: Endpoint, former: Member | undefined): void {
    const seed = this.at(endpoint)
    if (seed === undefined || this.node.isClosed) return
    // A successor may be there before we notice that its predecessor has failed.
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
   * A `join` listener costs a snapshot of every new member, which is a third of a large join. So there
   * is one only while a seed is vacant. `alive` covers a member that was suspected before we listened.
   */
  private listenWhileVacant(): void {
    const { emitter } = this.node.events
    emitter.off('join', this.came).off('alive', this.came)
    const isVacant = (seed: Seed): boolean => seed.former !== undefined || seed.vacatedAt > LONG_AGO
    if ([...this.byEndpoint.values()].some(isVacant)) {
      emitter.on('join', this.came).on('alive', this.came)
    }
  }

  /** A seed that is listed as localhost advertises the address of this machine, as we do. */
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
