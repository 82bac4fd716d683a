import { kvLimits } from '../limits.ts'
import type { Write } from './write.ts'

export class ReplicaPeer {
  readonly name: string
  /** How far its clock is ahead of our monotonic clock. Undefined until we know. */
  clockLead: number | undefined
  /** Our time when it last answered promptly. A later push was sent after that. */
  answeredMs = 0
  /** Whether we have had everything that it had, at some time since it came. */
  isCaughtUpWith = false
  /** Whether that was so before. A comparison that meets values still on their way resets only the above. */
  wasCaughtUpWith = false
  /** How many times in a row its sum differed from ours. */
  differences = 0
  /** When the next comparison with it may begin, and how long to wait after that one. */
  nextComparisonAt = 0
  pauseMs = 0
  /** How many of our own writes were pushed to it or skipped. It gets older writes by comparing. */
  pushed: number
  /** The writes of others that were pushed to it in place of ours. */
  readonly relayed = new WeakSet<Write>()
  isPushing = false
  lastPushAt = Number.NEGATIVE_INFINITY
  /** How many keys we dropped because it said that they were deleted long ago. */
  dropped = 0
  /** Our writes that it has refused as deleted, and whether its last such report had nothing new. */
  readonly reported = new Set<Write>()
  isReportComplete = false
  /** Since when it has lacked more of our keys than deletions can explain. */
  doubtedSince: number | undefined
  /** A write that it pushed recently. The writes of that origin with higher numbers are younger. */
  recent: Pick<Write, 'origin' | 'number' | 'ms'> | undefined
  /** Whether it runs 0.6 or an earlier release. */
  isOlderRelease = false
  /** The sum in its last status. */
  sum: number | undefined

  constructor(name: string, pushed: number) {
    this.name = name
    this.pushed = pushed
  }
}

/** The other members that are present and keep the map. Bound: that of memberlist for members. */
export class Peers {
  private readonly byName = new Map<string, ReplicaPeer>()
  private inOrder: ReplicaPeer[] = []
  private targets: ReplicaPeer[] = []
  private readonly ownName: () => string

  constructor(ownName: () => string) {
    this.ownName = ownName
  }

  get speakers(): readonly ReplicaPeer[] {
    return this.inOrder
  }

  /** All members, or in a large cluster those that follow us by name: as many for each. */
  get pushTargets(): readonly ReplicaPeer[] {
    return this.targets
  }

  get(name: string): ReplicaPeer | undefined {
    return this.byName.get(name)
  }

  add(peer: ReplicaPeer): void {
    this.byName.set(peer.name, peer)
    this.arrange()
  }

  remove(name: string): void {
    if (this.byName.delete(name)) this.arrange()
  }

  private arrange(): void {
    this.inOrder = [...this.byName.values()].sort((one, other) => (one.name < other.name ? -1 : 1))
    const name = this.ownName()
    const next = this.inOrder.findIndex((peer) => peer.name > name)
    const inTurn = [...this.inOrder.slice(Math.max(next, 0)), ...this.inOrder]
    this.targets = inTurn.slice(0, Math.min(kvLimits.pushPeers, this.inOrder.length))
  }
}
