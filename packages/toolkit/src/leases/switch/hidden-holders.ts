import { amount, where } from '../../common/shapes.ts'
import type { Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'
import { announcedLeaseMs, StoreUse } from '../../runtime/member/messages.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { NEWCOMER_WAIT, SPLIT_WAIT, STORE } from '../peers/protocol.ts'

/** The time for a process that is cut off to learn from its coordinator that the store changes. */
const NOTICE_MS = 3_000

export const isWait = where(amount, (ms) => ms <= announcedLeaseMs(StoreUse.highest) + NOTICE_MS)

interface Wait {
  readonly waitMs: number
  readonly until: number
}

/**
 * Gossip tells a newcomer nothing of a member that is suspected or has failed, although that may still
 * hold leases at a coordinator. So the others tell a newcomer without one how long it has to wait.
 */
export class HiddenHolders implements Feature {
  private readonly node: ClusterNode
  /** For the listed members that rely on a coordinator alone. */
  private readonly leasesMs = new Map<string, number>()
  /** By name. Bound: the members that gossip lists, or that failed within a lease. */
  private readonly waits = new Map<string, Wait>()
  private splitWaitMs = 0
  private cancelRefresh: CancelTimer | undefined

  constructor(node: ClusterNode) {
    const { membership, state } = node
    this.node = node
    membership.present.add(({ name, storeUse }) => {
      this.waits.delete(name)
      this.leasesMs.delete(name)
      if (storeUse >= StoreUse.coordinator) this.leasesMs.set(name, announcedLeaseMs(storeUse))
      else this.publish()
    })
    membership.suspicions.add((name, isSuspected) => {
      if (isSuspected) this.hide(name, Number.POSITIVE_INFINITY)
      else this.waits.delete(name)
    })
    node.goodbyes.verdicts.add((name, _instanceId, how) => {
      if (how === 'left') this.waits.delete(name)
      else this.rememberSplit(this.hide(name, 0))
      this.leasesMs.delete(name)
    })
    state.watch(SPLIT_WAIT, isWait, (_member, _id, waitMs = 0) => this.rememberSplit(waitMs))
  }

  /** This process was told to wait. Those that told it may be gone when the next newcomer arrives. */
  passOn(waitMs: number, until: number): void {
    this.waits.set(this.node.self.name, { waitMs, until })
    this.publish()
  }

  stop(): void {
    this.cancelRefresh?.()
  }

  /**
   * With `minimum`, a member that has failed may be the smaller side of a split, which can outlast
   * all that saw it begin. So the users of the coordinator pass this on for good.
   */
  private rememberSplit(waitMs: number): void {
    const { minimum, state, self } = this.node
    if (minimum === 1 || waitMs <= this.splitWaitMs) return
    if (state.get(self.name, STORE) === 'peers') return
    this.splitWaitMs = waitMs
    state.set(SPLIT_WAIT, waitMs)
  }

  /** Returns how long a newcomer has to wait for the member. */
  private hide(name: string, atLeastMs: number): number {
    const leaseMs = this.leasesMs.get(name)
    if (leaseMs === undefined) return 0
    const now = this.node.clock.now()
    for (const [other, { until }] of this.waits) if (until <= now) this.waits.delete(other)
    const waitMs = leaseMs + NOTICE_MS
    this.waits.set(name, { waitMs, until: now + Math.max(waitMs, atLeastMs) })
    return waitMs
  }

  private publish(): void {
    const { clock, state } = this.node
    let longestMs = this.splitWaitMs
    for (const { waitMs, until } of this.waits.values()) {
      longestMs = Math.max(longestMs, Math.min(waitMs, until - clock.now()))
    }
    this.cancelRefresh?.()
    state.set(NEWCOMER_WAIT, longestMs > 0 ? Math.ceil(longestMs) : undefined)
    if (longestMs > this.splitWaitMs) {
      this.cancelRefresh = clock.after(longestMs, () => this.publish())
    }
  }
}
