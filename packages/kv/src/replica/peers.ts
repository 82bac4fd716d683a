import { kvLimits } from '../limits.ts'
import type { MessageOf } from '../wire/message.ts'
import { AnswerSize } from './answer-size.ts'
import type { Write } from './write.ts'

/** A new peer that has sent nothing for this long probably has no link to us. */
const UNLINKED_MS = 1_000

export type ReplicaRequest = MessageOf<'compare'> | MessageOf<'lack'> | MessageOf<'fetch'>

/** What a member says about its replica by gossip, which also works without a link. */
export interface PeerClaims {
  readonly isMapInMemory?: boolean | undefined
  readonly isMapEmpty?: boolean | undefined
  readonly answersConditions?: boolean | undefined
}

/**
 * Whether a peer's confirmation counts for `acks`. A copy that ends with its program is no
 * substitute for the disk that the users of a store with a disk expect.
 */
export function countsForAcks(hasDisk: boolean, { isMapInMemory }: PeerClaims): boolean {
  return !hasDisk || isMapInMemory !== true
}

/** The state that a replica keeps about one other member. */
export class ReplicaPeer {
  readonly name: string
  claims: PeerClaims = {}
  /** When the peer's last message arrived, or else when the peer appeared. */
  activeAt = Number.NEGATIVE_INFINITY
  isHeard = false
  /** When the peer appeared. */
  listedAt = Number.NEGATIVE_INFINITY
  /** The peer's answer about itself. We ask for it, and keep it, only while we are out of touch. */
  isInTouch: boolean | undefined
  /** Whether the peer has asked for `decline` messages. */
  wantsDeclines = false
  /**
   * How far the peer's clock is ahead of our monotonic clock. Undefined until it has been measured.
   */
  clockLead: number | undefined
  /** How often we have asked again, because an answer came too late to measure the peer's clock. */
  clockRetries = 0
  /**
   * When the peer last answered a status message promptly, by our corrected clock (`core.time`).
   * Its messages were not delayed at that moment. So a push that arrives afterwards cannot have
   * been sent much earlier than this.
   */
  answeredMs = 0
  /**
   * Whether we had all of the peer's writes at the end of the last comparison, or when a later
   * status message arrived.
   */
  isCaughtUpWith = false
  /**
   * Whether `isCaughtUpWith` has ever been true just before a comparison ended. An incomplete
   * comparison clears `isCaughtUpWith`, for example if values are still being fetched. This flag
   * stays set.
   */
  wasCaughtUpWith = false
  /**
   * Counts the peer's consecutive status messages whose checksum differed from ours. The count
   * restarts when a comparison with the peer ends.
   */
  differences = 0
  /**
   * When the next comparison with the peer may begin, and the current pause between comparisons.
   */
  nextComparisonAt = Number.NEGATIVE_INFINITY
  pauseMs = 0
  /**
   * How many local writes were pushed to the peer or skipped. The peer finds skipped writes when it
   * next compares its entries with ours.
   */
  pushed: number
  /** Other members' writes that we pushed to the peer because they had replaced ours. */
  readonly relayed = new WeakSet<Write>()
  /**
   * During a transfer, we do not ask again for the peer's status before this time. A request in every
   * round would take a large share of a slow line.
   */
  nextStatusAt = Number.NEGATIVE_INFINITY
  readonly answerSize = new AnswerSize()
  /** The peer's requests that wait for our earlier answers. Only its latest of each type is kept. */
  requests: readonly ReplicaRequest[] = []
  isPushing = false
  lastPushAt = Number.NEGATIVE_INFINITY
  /**
   * Until this time, the peer gets our pushes in larger batches, because faster peers have provided
   * the confirmations that our writes needed.
   */
  spareUntil = Number.NEGATIVE_INFINITY
  /**
   * How many keys we have dropped because the peer's history showed that they were deleted long
   * ago.
   */
  dropped = 0
  /**
   * The values that the peer has refused from us, because it believes that they were deleted. It
   * lists them in `deleted` messages. `isReportComplete` is true if the last such message added no
   * value to this set.
   */
  readonly reported = new Set<Write>()
  isReportComplete = false
  /**
   * When we began to suspect that the peer has lost keys, or undefined if we do not. The suspicion
   * arises if it lacks more of our keys than deletions can explain.
   */
  doubtedSince: number | undefined
  /**
   * A write that the peer made and pushed recently. It shows that all writes of the same process
   * with higher sequence numbers are recent too.
   */
  recent: Pick<Write, 'origin' | 'number' | 'ms'> | undefined
  /**
   * The checksum of all the peer's entries, from its last status message. A handover clears it
   * whenever the peer answers one of its `compare` requests.
   */
  sum: number | undefined

  constructor(name: string, pushed: number) {
    this.name = name
    this.pushed = pushed
  }

  isUnlinked(now: number): boolean {
    return !this.isHeard && now - this.activeAt >= UNLINKED_MS
  }

  /** Whether only gossip tells us about the peer, and says that it has nothing that we could lack. */
  get isKnownEmpty(): boolean {
    return !this.isHeard && this.claims.isMapEmpty === true
  }

  get isAhead(): boolean {
    return !this.isCaughtUpWith && !this.isKnownEmpty
  }

  /** Whether we have caught up with this peer at least once, even if it has written more since. */
  get isCopied(): boolean {
    return this.isCaughtUpWith || this.wasCaughtUpWith
  }
}

/**
 * The other members that are present and replicate the map. Their number is limited by memberlist's
 * limit on members.
 */
export class Peers {
  private readonly byName = new Map<string, ReplicaPeer>()
  private inOrder: ReplicaPeer[] = []
  private targets: ReplicaPeer[] = []
  /** The names of the latest peers that went away after their link had worked. */
  private readonly onceLinked = new Set<string>()
  private readonly ownName: () => string

  constructor(ownName: () => string) {
    this.ownName = ownName
  }

  get all(): readonly ReplicaPeer[] {
    return this.inOrder
  }

  /**
   * The peers that local writes are pushed to. In a large cluster these are only the members whose
   * names come next after ours in sorted order, so that each member gets pushes from equally many
   * others.
   */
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
    const { onceLinked } = this
    if (this.byName.get(name)?.isHeard === true) {
      onceLinked.delete(name)
      onceLinked.add(name)
      const [oldest] = onceLinked
      if (onceLinked.size > kvLimits.origins) onceLinked.delete(oldest)
    }
    if (this.byName.delete(name)) this.arrange()
  }

  /** Whether no link to the peer has ever worked, not even before it failed and returned. */
  wasNeverLinked(peer: ReplicaPeer, now: number): boolean {
    return peer.isUnlinked(now) && !this.onceLinked.has(peer.name)
  }

  private arrange(): void {
    this.inOrder = [...this.byName.values()].sort((one, other) => (one.name < other.name ? -1 : 1))
    const name = this.ownName()
    const next = this.inOrder.findIndex((peer) => peer.name > name)
    const inTurn = [...this.inOrder.slice(Math.max(next, 0)), ...this.inOrder]
    this.targets = inTurn.slice(0, Math.min(kvLimits.pushPeers, this.inOrder.length))
  }
}
