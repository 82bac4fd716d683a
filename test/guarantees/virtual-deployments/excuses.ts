import { EXCUSES, type Excuse } from './excuse-names.ts'
import { type Fleet, isAlive, isReady, type Replica } from './fleet.ts'
import { isFirewalled, isRefusing, type Outage, Outages, STUCK_MS } from './outages.ts'
import { hostCount, MOST_ACCEPTORS } from './prices.ts'
import { Sides, type TakeOver } from './sides.ts'
import { UnrecordedRemovals } from './unrecorded-removals.ts'

const RECOVERY_WARNING = 'A majority of the acceptors was lost'
const HAND_OVER_WARNING = 'This process leaves with claims'
const ALONE_WARNING = 'so this process goes on alone'
/** A recovery collects claims for about this long, and a winner may end meanwhile. */
const COLLECT_MS = 3_000
/** A holder that wakes learns of a recovery within this time and these round trips. */
const WAKING_MS = 2_000
const WAKING_ROUND_TRIPS = 10

/** Something that a process won or wrote. */
export interface Deed {
  readonly replica: Replica
  readonly askedAt: number
  readonly doneAt: number
}

/** A claim that was won. */
export interface Win extends Deed {
  /** Since when each process that has had the claim has had it. */
  readonly knownSince: Map<Replica, number>
  /** The peers have decided it, alone or beside the coordinator. */
  readonly isAtPeers: boolean
  /** How the peers' logs name the winning call. */
  readonly holder: string | undefined
}

/** A lease that a process holds. */
export interface Tenure {
  readonly replica: Replica
  readonly grantedAt: number
}

interface Recovery {
  readonly by: Replica
  readonly at: number
  readonly outage: Outage | undefined
}

/**
 * Decides whether the manual allows what a checker has found. A warning alone excuses nothing: the
 * processes must really have been lost.
 */
export class Excuses {
  readonly used = new Map<Excuse, number>()
  readonly outages: Outages
  readonly sides: Sides
  private readonly fleet: Fleet
  private readonly removals: UnrecordedRemovals
  private readonly occasions = new Set<string>()
  private readonly recoveries: Recovery[] = []
  /** The newcomers to a running cluster that reached nobody in time. */
  private readonly loners: Replica[] = []
  /** These ended while no link reached them. */
  private readonly endedWalled = new Set<Replica>()
  private readonly pastHandover = new Set<Replica>()
  /** For each process, all that have met it or each other. */
  private readonly clusters = new Map<Replica, ReadonlySet<Replica>>()
  /** When no process that had joined was left, except newcomers that never reached the others. */
  private readonly totalLosses: number[] = []

  constructor(fleet: Fleet) {
    this.fleet = fleet
    this.outages = new Outages(fleet)
    this.sides = new Sides(fleet)
    this.removals = new UnrecordedRemovals(fleet)
    fleet.on('warning', (by, text) => {
      if (text.includes(ALONE_WARNING) && fleet.convergedAt > 0) this.loners.push(by)
      const isRecovery = text.startsWith(RECOVERY_WARNING)
      if (!isRecovery && !text.startsWith(HAND_OVER_WARNING)) return
      // A process that leaves during a fault may reach nobody, and is then the one that is lost.
      const isCutOff = !isRecovery && fleet.troubles.some(({ kind }) => kind !== 'crash')
      const isFounded = isCutOff || this.lostTo(by).length >= fewestToLose(fleet)
      if (isFounded) this.recoveries.push({ by, at: fleet.now, outage: this.outages.open })
      if (isRecovery) fleet.emit('recovery', by, isFounded)
    })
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
      if (isFirewalled(ended)) this.endedWalled.add(ended)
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

  /** The excuse that lets both hold one lease now. */
  forHolders(one: Tenure, other: Tenure): Excuse | undefined {
    if (areStrict(one.replica, other.replica)) return undefined
    const isBlind = ({ replica, grantedAt }: Tenure, beside: Tenure): boolean =>
      this.removals.holdsBlindly(replica, beside.replica, grantedAt)
    if (isBlind(one, other) || isBlind(other, one)) return 'removalUnrecorded'
    const isWaking = this.wakesBeside(one, other) || this.wakesBeside(other, one)
    const apart = this.forHoldersApart(one.replica, other.replica)
    return apart ?? (isWaking ? 'holderWakingAfterRecovery' : undefined)
  }

  /** Whether the first holder has just woken from a block, in which a recovery made room for the next. */
  private wakesBeside({ replica, grantedAt }: Tenure, next: Tenure): boolean {
    const { plan, now } = this.fleet
    if (plan.minimum > 1 || replica.hasCoordinator || next.replica.hasCoordinator) return false
    const { from, until } = replica.stall
    const learnsAt = until + WAKING_MS + WAKING_ROUND_TRIPS * plan.roundTripMs
    if (grantedAt > from || now > Math.min(learnsAt, from + replica.leaseMs)) return false
    return this.recoveries.some(
      ({ at }) => at >= from + STUCK_MS && at <= Math.min(until, next.grantedAt),
    )
  }

  private forHoldersApart(one: Replica, other: Replica): Excuse | undefined {
    const { plan, now, replicas } = this.fleet
    const { open } = this.outages
    if (plan.minimum > 1 || open === undefined) return undefined
    const { cut } = open
    // A newcomer that reaches both sides may have joined either.
    const hasJoinedOtherSide = (newcomer: Replica, holder: Replica): boolean =>
      newcomer.startedAt >= open.from &&
      replicas.some((each) => cut.hasEither(holder, each) && open.isBeside(cut, newcomer, each))
    const isApart = (from: Replica, to: Replica): boolean =>
      open.separates(cut, from, to, now, replicas) || hasJoinedOtherSide(from, to)
    const isSplit = open.isLongSplit && (isApart(one, other) || isApart(other, one))
    return isSplit ? this.forSplit(open, 'holdersInSplit') : undefined
  }

  /**
   * The excuse for deciding on both sides of a split. The default rule allows that in only two cases.
   * @param otherwise the excuse if some of the outage's processes lack that rule
   */
  private forSplit(outage: Outage, otherwise: Excuse): Excuse | undefined {
    const present = this.fleet.replicas.filter((each) => outage.met.has(each, each))
    if (!present.every(({ keepsMajority }) => keepsMajority)) return otherwise
    if (outage.looksLikeCrashes) return 'splitLooksLikeCrashes'
    return this.takeOversIn(outage).length > 0 ? 'sideMadeByNewcomers' : undefined
  }

  private takeOversIn({ from, until }: Outage): TakeOver[] {
    return this.sides.takeOvers.filter(({ at }) => from <= at && at <= until)
  }

  private forAnySplit(matches: (outage: Outage) => boolean, otherwise: Excuse): Excuse | undefined {
    return this.outages.all
      .filter(matches)
      .map((each) => this.forSplit(each, otherwise))
      .find(Boolean)
  }

  /** The excuse that lets the second win a claim that the first has won. */
  forClaim(first: Win, second: Win): Excuse | undefined {
    const { plan, replicas } = this.fleet
    if (areStrict(first.replica, second.replica)) return undefined
    const isBlind = ({ replica, askedAt }: Win, beside: Win): boolean =>
      this.removals.hasDecidedBlindly(replica, beside.replica, askedAt)
    if (isBlind(first, second) || isBlind(second, first)) return 'removalUnrecorded'
    const isLostWithCoordinator = ({ replica, isAtPeers }: Win): boolean =>
      replica.hasCoordinator &&
      !isAtPeers &&
      replicas.some((each) => !each.hasCoordinator && each.startedAt > replica.startedAt)
    if (isLostWithCoordinator(first)) return 'claimLostWithCoordinator'
    // The second asked sooner, and was blocked before it read the coordinator's answer.
    const { from, until } = second.replica.stall
    const wasReadLate = second.askedAt <= from && from <= first.askedAt && first.doneAt <= until
    if (wasReadLate && isLostWithCoordinator(second)) return 'claimLostWithCoordinator'
    const separates = (outage: Outage, by: Outage['cut'], knower = first.replica): boolean =>
      first.askedAt <= outage.until &&
      outage.separates(by, knower, second.replica, second.askedAt, replicas)
    const isOnEachSide = (outage: Outage): boolean =>
      outage.isLongSplit && first.doneAt >= outage.from && separates(outage, outage.cut)
    // A paused process counts as cut off, and the others have finished the switch without it.
    const hasSleptThroughSwitch = (outage: Outage): boolean =>
      first.replica.hasCoordinator &&
      !first.isAtPeers &&
      first.doneAt >= outage.from &&
      first.askedAt <= second.replica.stoppedUntil &&
      outage.stopped.has(second.replica) &&
      outage.lost.has(first.replica, second.replica)
    // Only processes that were still joining have outlived the split, and none had the claim.
    const isNeverCopied = (outage: Outage): boolean =>
      outage.isLongSplit &&
      first.doneAt < outage.from &&
      outage.survivors.every((each) => !outage.joined.includes(each)) &&
      [...first.knownSince].every(
        ([knower, since]) =>
          since > outage.from ||
          outage.survivors.every((each) => outage.cut.hasEither(knower, each)),
      )
    const isWithOneOf = (outage: Outage, newcomers: Iterable<Replica>): boolean =>
      outage.isLongSplit &&
      [...first.knownSince.keys()].some((knower) => separates(outage, outage.cut, knower)) &&
      [...newcomers].some((each) => outage.isBeside(outage.cut, each, second.replica))
    const isSplitOff = (outage: Outage): boolean => isWithOneOf(outage, outage.splitOff)
    const splits =
      plan.minimum > 1 ? [] : [isOnEachSide, hasSleptThroughSwitch, isNeverCopied, isSplitOff]
    const inSplit = this.forAnySplit(
      (outage) => splits.some((each) => each(outage)),
      'claimInSplit',
    )
    if (inSplit !== undefined) return inSplit
    const lacksClaim = ({ at, side }: TakeOver): boolean =>
      first.doneAt < at &&
      at <= second.doneAt &&
      side.includes(second.replica) &&
      side.every((each) => (first.knownSince.get(each) ?? Infinity) > at)
    const isTakenOver = (outage: Outage): boolean =>
      second.askedAt <= outage.until && this.takeOversIn(outage).some(lacksClaim)
    if (this.outages.all.some(isTakenOver)) return 'sideMadeByNewcomers'
    // The cut may end so shortly before the newcomer gives up that it does not try again.
    const isUnmet =
      this.loners.includes(second.replica) && this.clusterOf(second.replica).size === 1
    const wasCut = ({ cut }: Outage): boolean => cut.hasEither(first.replica, second.replica)
    const isByLoner = (outage: Outage): boolean =>
      isWithOneOf(outage, this.loners) || (isUnmet && wasCut(outage))
    const byLoner = this.forAnySplit(isByLoner, 'claimByLoneNewcomer')
    if (byLoner !== undefined) return byLoner
    if (this.isWalledOff(first, second)) {
      if (![first.replica, second.replica].every(({ keepsMajority }) => keepsMajority))
        return 'claimByLoneNewcomer'
      if (this.sides.takeOvers.some(({ at }) => at >= first.askedAt)) return 'sideMadeByNewcomers'
    }
    // A recovery may miss a claim from before a cut. By default, only one side decides during it.
    const mayPassOver = (outage: Outage, knower: Replica): boolean =>
      first.askedAt < outage.cut.since(knower, second.replica) ||
      this.forSplit(outage, 'claimInSplit') !== undefined
    // It has warned that it leaves without handing over, though it may not have ended yet.
    const hasGivenUp = (knower: Replica): boolean =>
      this.recoveries.some(({ by }) => by === knower) &&
      knower.process.warnings.some((text) => text.startsWith(HAND_OVER_WARNING))
    // A node that has closed answers nobody, although its process is still gossiping its goodbye.
    const goneAt = ({ endedAt, process }: Replica): number =>
      process.node.isClosed ? Math.min(endedAt, this.fleet.now) : endedAt
    const isLostTo = ({ at, by, outage }: Recovery, knower: Replica): boolean =>
      (at >= first.askedAt && goneAt(knower) <= at + COLLECT_MS) ||
      (knower === by && (by.state === 'left' || by.state === 'leaving')) ||
      hasGivenUp(knower) ||
      (outage !== undefined &&
        separates(outage, outage.lost, knower) &&
        mayPassOver(outage, knower)) ||
      // It started on the other side of a split, so that no verdict on it was ever given here.
      (outage?.isLongSplit === true &&
        knower.startedAt >= outage.from &&
        mayPassOver(outage, knower) &&
        separates(outage, outage.cut, knower))
    const hasMissedAllThatKnew = (recovery: Recovery): boolean =>
      [...first.knownSince].every(
        ([knower, since]) =>
          (since > recovery.at && knower !== first.replica) || isLostTo(recovery, knower),
      )
    if (this.recoveries.some(hasMissedAllThatKnew)) return 'claimAfterRecovery'
    return this.wereAllLost(first.askedAt) ? 'claimAfterTotalLoss' : undefined
  }

  /** The excuse that lets a process know nothing of a token that was granted at that time. */
  forToken(grantedAt: number): Excuse | undefined {
    const isSplit = ({ isLongSplit, until }: Outage): boolean => isLongSplit && until >= grantedAt
    const isLater = ({ at, outage }: Recovery): boolean => (outage?.until ?? at) >= grantedAt
    const inSplit = this.forAnySplit(isSplit, 'tokenInSplit')
    if (inSplit !== undefined) return inSplit
    if (this.recoveries.some(isLater)) return 'tokenAfterRecovery'
    return this.wereAllLost(grantedAt) ? 'tokenAfterTotalLoss' : undefined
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

  /** A newcomer has gone on alone, and no link has since reached a process that knew the claim. */
  private isWalledOff({ knownSince, doneAt }: Win, { replica }: Deed): boolean {
    const hasOutlivedAll = (loner: Replica): boolean =>
      loner.startedAt > doneAt &&
      [...knownSince.keys()].every(
        (each) => each.startedAt >= loner.startedAt || this.endedWalled.has(each),
      )
    if (this.loners.some(hasOutlivedAll)) return true
    const { convergedAt } = this.fleet
    const isNew = ({ startedAt }: Replica): boolean => startedAt >= convergedAt
    const knowers = [...knownSince.keys()].filter(
      (each) => !isNew(each) && (isAlive(each) || this.endedWalled.has(each)),
    )
    const isWalled = (each: Replica): boolean => !isAlive(each) || isFirewalled(each)
    const hasGoneOnAlone = isNew(replica) && this.loners.some(isNew)
    return hasGoneOnAlone && knowers.length > 0 && knowers.every(isWalled)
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

  private lostTo(observer: Replica): Replica[] {
    const { replicas, convergedAt, troubles } = this.fleet
    const { open } = this.outages
    const isLeavingInFault = (each: Replica): boolean =>
      each !== observer && each.state === 'leaving' && troubles.length > 0
    // A process that was lost does not become an acceptor again while it keeps blocking.
    const isStillDropped = (each: Replica): boolean =>
      this.outages.all.some(
        ({ lost, until }) =>
          until >= convergedAt && each.stall.until > until && lost.has(observer, each),
      )
    // A process that returns from an outage is no acceptor yet, if another ended during that outage.
    const hasEndIn = ({ from, until }: Outage): boolean =>
      replicas.some(({ endedAt }) => endedAt >= Math.max(from, convergedAt) && endedAt <= until)
    const outages = this.outages.all.filter((each) => each === open || hasEndIn(each))
    // The others stop counting an observer that stalls for long, and then fewer crashes are enough.
    const isLost = (each: Replica): boolean =>
      each === observer
        ? replicas.some((other) => outages.some(({ lost }) => lost.has(other, observer)))
        : outages.some(({ lost }) => lost.has(observer, each)) || isStillDropped(each)
    return replicas.filter((each) =>
      isAlive(each)
        ? isLost(each) || isLeavingInFault(each)
        : each.endedAt >= convergedAt && (each.state === 'crashed' || each.endedInFault),
    )
  }
}

/** Between two processes with the coordinator, nothing is excused. */
export function areStrict(one: Replica, other: Replica): boolean {
  return one.hasCoordinator && other.hasCoordinator
}

/** The fewest processes whose loss can leave the acceptors without a majority. */
function fewestToLose({ fewestReady, troubles, replicas, convergedAt }: Fleet): number {
  const before = replicas.filter(
    (each) => each.startedAt < convergedAt && convergedAt <= each.endedAt,
  )
  // A process that no link reaches is no acceptor.
  const walled = troubles.some(({ kind }) => kind === 'firewall') ? 1 : 0
  const reachable = Math.min(fewestReady, hostCount(before) || Infinity) - walled
  const most = replicas.every(({ keepsMajority }) => keepsMajority)
    ? MOST_ACCEPTORS
    : reachable >= 7
      ? 5
      : 3
  return Math.ceil(Math.min(reachable, most) / 2)
}
