import { type Fleet, isAlive, type Replica } from './fleet.ts'

/** How often the network is sampled. */
export const TICK_MS = 250
/** `bootstrapTimeoutMs` on the fastest clock. */
const BOOTSTRAP_MS = 59_000
/** A process that is stuck for 10 s counts as lost, here on the fastest clock. */
export const STUCK_MS = 9_800
/** An outage that is shorter excuses nothing, even if a process has been declared failed. */
const SPLIT_MS = 5_000

class Pairs {
  private readonly keys = new Set<string>()

  add(from: Replica, to: Replica): void {
    this.keys.add(`${from.id} ${to.id}`)
  }

  has(from: Replica, to: Replica): boolean {
    return this.keys.has(`${from.id} ${to.id}`)
  }

  hasEither(one: Replica, other: Replica): boolean {
    return this.has(one, other) || this.has(other, one)
  }
}

/** A time during which some live processes could not hear others, until all have merged again. */
export class Outage {
  readonly from: number
  until = Infinity
  /** The network had no path between the two. */
  readonly cut = new Pairs()
  /** The second was out of the first one's reach for so long that it counts as lost. */
  readonly lost = new Pairs()
  /** The two ran at the same time, while the outage lasted. */
  readonly met = new Pairs()
  /** These were paused or suspended. */
  readonly stopped = new Set<Replica>()
  /** The processes that were alive when the sides had merged, or are alive now. */
  survivors: readonly Replica[] = []
  /** A cut has outlasted failure detection, or a newcomer's wait for the others. */
  isLongSplit = false

  constructor(from: number) {
    this.from = from
  }

  isBeside(by: Pairs, one: Replica, other: Replica): boolean {
    return this.met.has(one, other) && !by.hasEither(one, other)
  }

  /**
   * Whether what `one` knew could not reach `other`: they were separated and have not merged by that
   * time, or the whole side of `one` ended before it could merge.
   */
  separates(by: Pairs, one: Replica, other: Replica, at: number, all: readonly Replica[]): boolean {
    const side = new Set([one])
    for (const known of side) {
      for (const each of all) {
        if (this.isBeside(by, known, each) && !by.hasEither(one, each)) side.add(each)
      }
    }
    if (side.has(other) || !this.met.has(one, one)) return false
    return at <= this.until || !this.survivors.some((each) => side.has(each))
  }
}

/** Records outages from what was done to the network and the processes, not from what they believe. */
export class Outages {
  readonly all: Outage[] = []
  open: Outage | undefined
  private readonly fleet: Fleet
  /** For two processes that a cut separates, when the second began the stall that the first saw last. */
  private readonly hiddenSince = new Map<string, number>()
  /** Since when the network has been cut, or has refused connections, without a break. */
  private brokenSince: number | undefined

  constructor(fleet: Fleet) {
    this.fleet = fleet
    fleet.on('started', (replica) => {
      // The processes that the new one meets may all have ended before the next regular sample.
      if (this.open !== undefined || fleet.alive.some(isRefusing)) this.sample()
      replica.cluster.on('fail', ({ member: { name } }) => {
        // An early verdict can come before the first sample of its outage.
        if (this.open === undefined) this.sample()
        const { open } = this
        const failed = fleet.replicas.findLast(({ process }) => process.name === name)
        if (open === undefined || failed === undefined) return
        const note = (): void => {
          const isCut = open.cut.has(replica, failed)
          open.isLongSplit ||= isCut
          if (isCut || open.stopped.has(failed)) open.lost.add(replica, failed)
        }
        const earlyMs = open.from + SPLIT_MS - fleet.now
        if (earlyMs <= 0) note()
        else {
          // The outage is only sampled, but the beginning of a cut is known exactly.
          const cutMs = fleet.cuts.size > 0 ? fleet.cutSince + SPLIT_MS - fleet.now : Infinity
          const waitMs = Math.max(0, Math.min(earlyMs + TICK_MS, cutMs))
          const hasLasted = (): boolean => fleet.cuts.size > 0 || failed.stoppedUntil > fleet.now
          fleet.world.after(waitMs, () => hasLasted() && note())
        }
      })
    })
  }

  tick(): void {
    const { alive, running, now, longestLeaseMs } = this.fleet
    if (this.open !== undefined) this.open.survivors = alive
    if (this.sample()) return
    this.hiddenSince.clear()
    if (this.open === undefined) return
    const isMerged = running.every((one) => alive.every((other) => isConnected(one, other)))
    // In a move, a lease that was granted during the outage lasts beyond its end.
    this.open.until = isMerged ? Math.min(this.open.until, now + longestLeaseMs) : Infinity
    if (now > this.open.until) this.open = undefined
  }

  /** Returns whether some process is out of another's reach now. */
  private sample(): boolean {
    const { alive, now, plan, cuts } = this.fleet
    const areAllAlone = now >= BOOTSTRAP_MS && now < plan.dnsOutageMs && plan.store !== 'named'
    const stalled = alive.filter(({ stall }) => stall.until > now)
    const stopped = stalled.filter(({ stoppedUntil }) => stoppedUntil > now)
    const stuck = stalled.filter(({ stall }) => now + TICK_MS - stall.from >= STUCK_MS)
    // The sides of a split merge over links, so a process that has none remains a side.
    const walled = this.open?.isLongSplit ? alive.filter(isFirewalled) : []
    const refusing = alive.filter(isRefusing)
    this.brokenSince = cuts.size + refusing.length > 0 ? (this.brokenSince ?? now) : undefined
    const hidden = refusing.filter((one) => alive.some((other) => !hasMet(other, one)))
    const troubles = cuts.size + stopped.length + stuck.length + walled.length + hidden.length
    if (!areAllAlone && troubles === 0) return false
    const hasLasted = now + TICK_MS - (this.brokenSince ?? now) >= SPLIT_MS
    if (this.open === undefined) {
      this.open = new Outage(now - TICK_MS)
      this.all.push(this.open)
    }
    const { open } = this
    open.until = Infinity
    open.survivors = alive
    open.isLongSplit ||= areAllAlone
    for (const each of stopped) open.stopped.add(each)
    for (const from of alive) {
      const reached = areAllAlone ? new Set([from]) : this.reachedBy(from, stopped)
      const isNew = [...reached].every(({ startedAt }) => startedAt >= open.from)
      if (hasLasted && isNew && hidden.some((each) => !reached.has(each) || each === from)) {
        open.isLongSplit = true
      }
      for (const to of alive) {
        open.met.add(from, to)
        const isWalled = from !== to && (walled.includes(from) || walled.includes(to))
        if (!reached.has(to) || isWalled) open.cut.add(from, to)
        // A newcomer gets no event for a process that fails before the two have met.
        const hasFailed = (): boolean => alive.some((each) => open.lost.has(each, to))
        const hasWaited = !reached.has(to) && now - from.startedAt >= BOOTSTRAP_MS - TICK_MS
        const isNeverSeen = hasWaited || (!reached.has(to) && hasFailed())
        open.isLongSplit ||= hasWaited && from.process.node.phase === 'joining'
        const isStuck = this.seemsStuck(from, to, !reached.has(to)) || stuck.includes(to)
        if (from !== to && (isStuck || (isNeverSeen && !knows(from, to)))) {
          open.lost.add(from, to)
        }
      }
    }
    return true
  }

  /** A cut hides that a process has woken, so that several short stalls look like a long one. */
  private seemsStuck(from: Replica, to: Replica, isCut: boolean): boolean {
    const { now } = this.fleet
    const { stall } = to
    const key = `${from.id} ${to.id}`
    if (!isCut) this.hiddenSince.delete(key)
    else if (stall.until > now - TICK_MS && !this.hiddenSince.has(key)) {
      this.hiddenSince.set(key, stall.from)
    }
    const since = this.hiddenSince.get(key) ?? Infinity
    return Math.max(now, stall.until) + TICK_MS - since >= STUCK_MS
  }

  /** A paused process relays nothing. */
  private reachedBy(origin: Replica, stopped: readonly Replica[]): Set<Replica> {
    const { fleet } = this
    const alive = fleet.replicas.filter(isAlive)
    const reached = new Set([origin])
    for (const from of reached) {
      if (from !== origin && stopped.includes(from)) continue
      for (const to of alive) {
        const isUnmet = isRefusing(to) && !hasMet(from, to)
        if (!isUnmet && !fleet.isCut(from, to) && !fleet.isCut(to, from)) reached.add(to)
      }
    }
    return reached
  }
}

/** Gossip is not enough: a busy process takes several of its steps to open a link. */
function isConnected({ process: { node } }: Replica, { process: { name } }: Replica): boolean {
  return node.membership.get(name) !== undefined && node.state.instanceOf(name) !== undefined
}

/** A replacement may have the name of its predecessor. */
function hasMet(one: Replica, other: Replica): boolean {
  const { name, node } = other.process
  return one === other || one.process.node.state.instanceOf(name) === node.instanceId
}

export function isRefusing({ process }: Replica): boolean {
  return process.machine.rejects !== undefined
}

function isFirewalled({ process }: Replica): boolean {
  return process.machine.filteredOutboundPorts.size > 0
}

function knows(one: Replica, { process }: Replica): boolean {
  return one.state !== 'starting' && one.cluster.members.some(({ name }) => name === process.name)
}
