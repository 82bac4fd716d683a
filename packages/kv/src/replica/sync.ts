import type { MessageOf } from '../wire/message.ts'
import type { Comparisons } from './comparisons.ts'
import { type ReplicaCore, ROUND_MS } from './core.ts'
import { ReplicaHandover } from './handover.ts'
import type { ReplicaPeer } from './peers.ts'
import type { Statuses } from './statuses.ts'

/** The names of the peers that a sync has finished with, and of those that it still waits for. */
export interface SyncProgress {
  readonly done: string[]
  readonly pending: string[]
}

export interface SyncGoal {
  readonly prefix: string
  /** Whether the peers must also get our writes. */
  readonly handsOver: boolean
}

interface PeerSync {
  isFetched: boolean
  nextTryAt: number
  handover: ReplicaHandover | undefined
  isHandedOver: boolean
}

/**
 * Brings the keys of one prefix up to date with every peer, on a caller's request. It fetches the
 * writes that the peers had when it began, and can then make sure that each peer has ours. It uses
 * ordinary comparisons and handovers.
 *
 * Programs without a disk are left out, since they come and go with every deploy. A peer that goes
 * away is no longer awaited, and a peer that appears is.
 */
export class ReplicaSync {
  private readonly core: ReplicaCore
  private readonly statuses: Statuses
  private readonly comparisons: Comparisons
  private readonly goal: SyncGoal
  private readonly startedAt: number
  private readonly syncs = new Map<ReplicaPeer, PeerSync>()

  constructor(core: ReplicaCore, statuses: Statuses, comparisons: Comparisons, goal: SyncGoal) {
    this.core = core
    this.statuses = statuses
    this.comparisons = comparisons
    this.goal = goal
    this.startedAt = core.at.now
  }

  /** Sends the requests that are due. Call this often, until no peer is pending. */
  step(): SyncProgress {
    const peers = this.core.peers.all.filter(({ claims }) => claims.isMapInMemory !== true)
    const unfetched = peers.filter((peer) => !peer.isKnownEmpty && !this.syncOf(peer).isFetched)
    for (const peer of unfetched) this.fetch(peer)
    // The handovers come last, so that they include the writes that other peers have brought.
    const pending = unfetched.length > 0 ? unfetched : peers.filter((peer) => !this.handOver(peer))
    return {
      done: peers.filter((peer) => !pending.includes(peer)).map(({ name }) => name),
      pending: pending.map(({ name }) => name),
    }
  }

  differences(peer: ReplicaPeer, message: MessageOf<'differences'>): void {
    this.syncs.get(peer)?.handover?.differences(message)
  }

  confirmed(peer: ReplicaPeer, digests: readonly number[]): void {
    this.syncs.get(peer)?.handover?.confirmed(digests)
  }

  private fetch(peer: ReplicaPeer): void {
    const { now } = this.core.at
    const sync = this.syncOf(peer)
    // Only one comparison runs at a time, so a silent peer must not get one.
    if (peer.activeAt <= this.startedAt) {
      if (now >= peer.nextStatusAt) this.statuses.ask(peer)
    } else if (now >= sync.nextTryAt) {
      const onFetched = (): void => {
        sync.isFetched = true
      }
      const hasBegun = this.comparisons.beginNow(peer, { prefix: this.goal.prefix, onFetched })
      if (hasBegun) sync.nextTryAt = now + ROUND_MS
    }
  }

  /** Returns whether the peer has our writes under the prefix. A handover that stalls starts again. */
  private handOver(peer: ReplicaPeer): boolean {
    const sync = this.syncOf(peer)
    if (!this.goal.handsOver || sync.isHandedOver) return true
    const onEnd = (isComplete: boolean): void => {
      sync.handover = undefined
      sync.isHandedOver = isComplete
    }
    const { now } = this.core.at
    if (sync.handover !== undefined && now < sync.nextTryAt) return false
    sync.nextTryAt = now + ROUND_MS
    sync.handover ??= new ReplicaHandover(this.core, peer, onEnd, this.goal.prefix)
    sync.handover.round()
    return false
  }

  private syncOf(peer: ReplicaPeer): PeerSync {
    const known = this.syncs.get(peer)
    if (known !== undefined) return known
    const sync = {
      isFetched: false,
      nextTryAt: this.startedAt,
      handover: undefined,
      isHandedOver: false,
    }
    this.syncs.set(peer, sync)
    this.statuses.ask(peer)
    return sync
  }
}
