import { type Fleet, isReady, type Replica } from './fleet.ts'

/** How often the network is sampled. */
export const TICK_MS = 250
/** `bootstrapTimeoutMs` on the fastest clock. */
const BOOTSTRAP_MS = 59_000
/** Once all members see each other again, one of two holders has this long to give way. */
const MERGE_MS = 5_000
/** Acceptors copy each other's claims this often. */
const COPY_MS = 500

interface Split {
  readonly from: number
  /** When the network was last seen split. */
  seenAt: number
  until: number
  /** The processes that ended during it, and when. */
  readonly ended: Map<Replica, number>
  /** The processes that were alive when the sides had merged, or are alive now. */
  survivors: readonly Replica[]
  /** The pairs that had no path between them. */
  readonly pairs: Set<string>
  /** It has outlasted failure detection, or a newcomer's wait for the others. */
  isDetected: boolean
}

/**
 * The situations in which the peers promise less than "once". They are judged by what was done to
 * the network and the processes, so that a process cannot excuse itself by feeling alone.
 */
export class Excuses {
  private readonly fleet: Fleet
  private readonly splits: Split[] = []
  private readonly majorityRestarts: number[] = []
  /** One of two processes that ended without a link between them, and since when there was none. */
  private readonly endedUnlinked = new Map<Replica, number>()
  private linkedAt = 0
  private silence = { from: 0, until: 0 }
  private open: Split | undefined

  constructor(fleet: Fleet) {
    this.fleet = fleet
    fleet.on('running', (replica) => {
      replica.cluster.on('fail', ({ member: { name } }) => {
        const { open } = this
        const failed = fleet.replicas.findLast(({ process }) => process.name === name)
        if (failed && open?.pairs.has(pairOf(replica, failed))) open.isDetected = true
      })
    })
    fleet.on('silent', (durationMs) => {
      this.silence = { from: fleet.now, until: fleet.now + durationMs + COPY_MS }
    })
    fleet.on('ended', (ended) => {
      const { open, silence } = this
      for (const replica of ended) open?.ended.set(replica, fleet.now)
      if (hasClosedPorts(ended[0]) && fleet.alive.filter(hasClosedPorts).length <= 1) {
        this.endedUnlinked.set(ended[0], this.linkedAt)
      } else if (ended[0].state === 'crashed' && fleet.alive.length <= 1) {
        if (open) this.endedUnlinked.set(ended[0], open.from - TICK_MS)
        else if (fleet.now < silence.until) this.endedUnlinked.set(ended[0], silence.from)
      }
      const isMajority = ended[0].state === 'crashed' && ended.length > fleet.alive.length
      if (isMajority || !fleet.alive.some(isReady)) this.majorityRestarts.push(fleet.now)
    })
  }

  /** Whether a majority, or all, have restarted at once since then. */
  hasForgotten(since: number): boolean {
    return this.majorityRestarts.some((at) => at >= since)
  }

  /** Whether the two may both have won between then and now, each on its side of a split. */
  wereSplit(one: Replica, other: Replica, since: number): boolean {
    // A process that starts before the sides have merged joins either of them.
    const startedAt = Math.max(one.startedAt, other.startedAt)
    return this.splitsSince(since).some(
      ({ pairs, seenAt }) => one !== other && (pairs.has(pairOf(one, other)) || startedAt > seenAt),
    )
  }

  /** Whether those that knew of the replica's claim of that time ended before the network healed. */
  endedCutOff(replica: Replica, at: number): boolean {
    const hasEndedIn = ({ from, ended, isDetected }: Split): boolean =>
      isDetected &&
      ((at >= from - TICK_MS && ended.has(replica)) ||
        [...ended].some(([each, endedAt]) => endedAt >= at && hasLeftWithClaims(each)))
    // One of two processes can be a quorum by itself, so it may have had the only copy.
    const wasUnlinked = at >= (this.endedUnlinked.get(replica) ?? Infinity)
    return this.fleet.plan.minimum === 1 && (wasUnlinked || this.splits.some(hasEndedIn))
  }

  /** Whether the replica was behind a long split at that time, and its whole side ended there. */
  hasSideEnded(replica: Replica, at: number): boolean {
    return this.splits.some(({ from, ended, survivors, pairs, isDetected }) => {
      const endedAt = ended.get(replica)
      if (!isDetected || at < from - TICK_MS || endedAt === undefined) return false
      const isBeside = (each: Replica): boolean =>
        each.startedAt <= endedAt && !pairs.has(pairOf(replica, each))
      return !survivors.some(isBeside)
    })
  }

  /** Whether a split began after `at` and lasted until `since`, so that one side may not know of `at`. */
  wasSplitAfter(at: number, since: number): boolean {
    return this.splitsSince(since).some(({ from }) => from > at)
  }

  tick(): void {
    const { fleet } = this
    const { alive, now, plan } = fleet
    if (!alive.some(hasClosedPorts)) this.linkedAt = now
    const isDiscoveryWrong = now >= BOOTSTRAP_MS && now < plan.dnsOutageMs
    const pairs = this.separatedPairs(isDiscoveryWrong)
    if (this.open !== undefined) this.open.survivors = alive
    if (pairs.length > 0) {
      if (this.open === undefined) {
        this.open = {
          from: now,
          seenAt: now,
          ended: new Map(),
          survivors: alive,
          until: Infinity,
          pairs: new Set(),
          isDetected: isDiscoveryWrong,
        }
        this.splits.push(this.open)
      }
      for (const pair of pairs) this.open.pairs.add(pair)
      this.open.seenAt = now
      this.open.until = Infinity
    } else if (this.open !== undefined) {
      const isMerged = fleet.running.every(({ cluster }) =>
        alive.every(({ process }) => cluster.members.some(({ name }) => name === process.name)),
      )
      this.open.until = isMerged ? Math.min(this.open.until, now + MERGE_MS) : Infinity
      if (now > this.open.until) this.open = undefined
    }
  }

  private splitsSince(since: number): Split[] {
    if (this.fleet.plan.minimum > 1) return []
    return this.splits.filter(({ isDetected, until }) => isDetected && until >= since)
  }

  private separatedPairs(areAllAlone: boolean): string[] {
    const { alive, now, world } = this.fleet
    if (world.network.faults.size === 0 && !areAllAlone) return []
    const isCut = (from: Replica, to: Replica): boolean =>
      areAllAlone || world.network.isCut(from.process.machine.index, to.process.machine.index, now)
    return alive.flatMap((origin) => {
      const reached = new Set([origin])
      for (const from of reached) {
        for (const to of alive) if (!isCut(from, to) && !isCut(to, from)) reached.add(to)
      }
      return alive.filter((each) => !reached.has(each)).map((each) => pairOf(origin, each))
    })
  }
}

function hasClosedPorts({ process }: Replica): boolean {
  return process.machine.filteredPorts.size > 0
}

function hasLeftWithClaims({ process }: Replica): boolean {
  return process.warnings.some((text) => text.includes('claims that it could not hand over'))
}

function pairOf(one: Replica, other: Replica): string {
  return `${one.id} ${other.id}`
}
