import { EXCUSES, type Excuse } from './excuse-names.ts'
import { type Fleet, isAlive, isReady, type Replica } from './fleet.ts'
import { isRefusing, type Outage, Outages } from './outages.ts'

/** Something that a process won or wrote. */
export interface Deed {
  readonly replica: Replica
  readonly askedAt: number
  readonly doneAt: number
}

/** A lease that a process holds. */
export interface Tenure {
  readonly replica: Replica
  readonly grantedAt: number
}

type IsApart = (outage: Outage, one: Replica, other: Replica) => boolean

const isCut: IsApart = ({ cut }, one, other) => cut.hasEither(one, other)

const hasFailedInPause: IsApart = ({ stopped, lost }, one, other) =>
  (stopped.has(one) && lost.has(other, one)) || (stopped.has(other) && lost.has(one, other))

/** Decides whether the manual allows what a checker has found. */
export class Excuses {
  readonly used = new Map<Excuse, number>()
  readonly outages: Outages
  private readonly fleet: Fleet
  private readonly occasions = new Set<string>()
  private readonly pastHandover = new Set<Replica>()
  /** For each process, all that have met it or each other. */
  private readonly clusters = new Map<Replica, ReadonlySet<Replica>>()
  /** When no process that had joined was left, except newcomers that never reached the others. */
  private readonly totalLosses: number[] = []

  constructor(fleet: Fleet) {
    this.fleet = fleet
    this.outages = new Outages(fleet)
    fleet.on('started', (replica) => {
      this.clusters.set(replica, new Set([replica]))
      replica.process.node.add({ completeWork: () => this.pastHandover.add(replica) })
      replica.cluster.on('join', ({ member: { name } }) => {
        const other = fleet.replicas.findLast(({ process }) => process.name === name)
        const isTooLate = (each: Replica): boolean => this.isTooLateFor(each)
        if (other !== undefined && ![replica, other].some(isTooLate)) this.meet(replica, other)
      })
    })
    fleet.on('ended', ([ended]) => {
      const cluster = [...this.clusterOf(ended)]
      const isStranger = (each: Replica): boolean =>
        !cluster.includes(each) && cluster.some(({ startedAt }) => startedAt < each.startedAt)
      const hasJoined = (each: Replica): boolean => each.state === 'leaving' || isReady(each)
      if (fleet.alive.filter(hasJoined).every(isStranger)) this.totalLosses.push(fleet.now)
    })
  }

  /** Counts the excuse, if there is one, and returns whether there is. */
  use(excuse: Excuse | undefined): boolean {
    if (excuse === undefined) return false
    this.used.set(excuse, (this.used.get(excuse) ?? 0) + 1)
    this.fleet.log('', `EXCUSED ${excuse}: ${EXCUSES[excuse]}`)
    return true
  }

  /** For a checker that sees the same thing again and again. */
  useOnce(excuse: Excuse, occasion: string | number | bigint): void {
    const key = `${excuse} ${occasion}`
    if (!this.occasions.has(key)) this.use(excuse)
    this.occasions.add(key)
  }

  /** The excuse that lets both hold one lease now. On one store, there is none. */
  forHolders(one: Tenure, other: Tenure): Excuse | undefined {
    const since = Math.min(one.grantedAt, other.grantedAt)
    return this.forStores(one.replica, other.replica, since, isCut)
  }

  /**
   * The excuse that lets the second win a claim that the first has won. A lease ends during a long
   * pause of its holder, but a claim lasts.
   */
  forClaim(first: Deed, second: Deed): Excuse | undefined {
    const since = Math.max(first.askedAt, second.askedAt)
    const isApart: IsApart = (...given) => isCut(...given) || hasFailedInPause(...given)
    return this.forStores(first.replica, second.replica, since, isApart)
  }

  /** Processes compare their stores only while they meet. */
  private forStores(
    one: Replica,
    other: Replica,
    since: number,
    isApart: IsApart,
  ): Excuse | undefined {
    if (one.store === other.store) return undefined
    const { replicas } = this.fleet
    const separates = (outage: Outage): boolean =>
      outage.until >= since &&
      replicas.some((each) => isApart(outage, each, each.store === one.store ? other : one))
    return this.outages.all.some(separates) ? 'storesApart' : undefined
  }

  /** The excuse that lets a write to a map be lost although one other process had confirmed it. */
  forWrite({ replica, askedAt, doneAt }: Deed): Excuse | undefined {
    const { replicas, now } = this.fleet
    const crashes = replicas.filter((each) => each.state === 'crashed' && each.endedAt >= askedAt)
    const hasCrashed = !isAlive(replica) && crashes.length >= (crashes.includes(replica) ? 2 : 1)
    if (this.wereAllLost(askedAt) || (hasCrashed && this.mayBeOnlyCopies(crashes, doneAt))) {
      return 'writeLostWithCopies'
    }
    const isCutOff = (outage: Outage, survivor: Replica): boolean =>
      (outage.isLongSplit && outage.separates(outage.cut, replica, survivor, now, replicas)) ||
      (outage.stopped.has(survivor) && outage.lost.has(replica, survivor))
    const hasSideEnded = (outage: Outage): boolean =>
      doneAt >= outage.from &&
      askedAt <= outage.until &&
      !isAlive(replica) &&
      outage.survivors.every((each) => isCutOff(outage, each))
    return this.outages.all.some(hasSideEnded) ? 'writeLostWithSide' : undefined
  }

  wereAllLost(since: number): boolean {
    return this.totalLosses.some((at) => at >= since)
  }

  /** A leaving process passes nothing on if it refuses connections, or a split has outlasted its wait. */
  private isTooLateFor(replica: Replica): boolean {
    const hasGivenUp = this.pastHandover.has(replica) && this.outages.open?.isLongSplit === true
    return replica.state === 'leaving' && (isRefusing(replica) || hasGivenUp)
  }

  private clusterOf(replica: Replica): ReadonlySet<Replica> {
    return this.clusters.get(replica) ?? new Set()
  }

  private meet(one: Replica, other: Replica): void {
    if (this.clusterOf(one).has(other)) return
    const cluster = new Set([...this.clusterOf(one), ...this.clusterOf(other)])
    for (const each of cluster) this.clusters.set(each, cluster)
  }

  /** A write spreads within a second, unless a fault is in its way. */
  private mayBeOnlyCopies(crashed: readonly Replica[], writtenAt: number): boolean {
    return crashed.some(({ endedAt, endedInFault }) => endedInFault || endedAt <= writtenAt + 1_000)
  }
}

/** What voters grant among themselves is a matter of the last release alone. */
export function areVoters(one: Replica, other: Replica): boolean {
  return one.store === 'vote' && other.store === 'vote'
}
