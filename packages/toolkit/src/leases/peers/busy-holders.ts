import { list, text } from '../../common/shapes.ts'
import { every } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { Driver } from './driver.ts'
import { nameOf, STAYS, UNLINKED } from './protocol.ts'

const TICK_MS = 500
const MAX_NAMES = 32

const isNames = list(text)

/**
 * Keeps a rolling deploy from taking the leases of a holder that often blocks its event loop.
 *
 * A holder renews its leases with the acceptors, the processes that vote on leases. A busy holder
 * is slow to connect to a new acceptor, because each round trip may wait for a block to end. If the
 * old acceptors all left first, the holder could not renew anywhere.
 *
 * So each new process announces which members it has not connected to yet. A leaving acceptor keeps
 * voting while one of those members has leases with it.
 */
export class BusyHolders implements Feature {
  private readonly node: ClusterNode
  private readonly driver: Driver
  private unlinked: readonly string[] = []
  private isNew = true
  private isStaying = false
  private cancelTicks: CancelTimer | undefined

  constructor(node: ClusterNode, driver: Driver) {
    this.node = node
    this.driver = driver
  }

  start(): void {
    this.cancelTicks = every(this.node.clock, TICK_MS, () => this.announce())
    this.node.view.changes.add(() => {
      if (this.node.phase !== 'joining') this.announce()
    })
  }

  /**
   * Announces that this leaving process remains an acceptor (a voter on leases) for now, if a lease
   * holder relies on it. The announcement must go out before the other processes learn that this
   * process is leaving, because they would otherwise choose another acceptor in its place.
   */
  drain(): Promise<void> {
    const { isStarted, state, view, self } = this.node
    if (isStarted && view.statusOf(self.name)?.isLeaving === false && this.isReliedOn) {
      this.isStaying = true
      state.set(STAYS, true)
    }
    return Promise.resolve()
  }

  /**
   * Resolves when this process may be replaced as an acceptor. Returns undefined if it already may
   * be.
   */
  untilReplaceable(deadline: number): Promise<void> | undefined {
    if (!this.isStaying) return undefined
    const { leaving, state } = this.node
    return leaving
      .until(() => !this.isReliedOn, deadline)
      .then(() => {
        this.isStaying = false
        state.set(STAYS, undefined)
      })
  }

  stop(): void {
    this.cancelTicks?.()
  }

  private get isReliedOn(): boolean {
    const { node, driver } = this
    const unmet = node.view.successors().flatMap((name) => {
      const names = node.state.get(name, UNLINKED)
      return isNames(names) ? names : []
    })
    return unmet.length > 0 && driver.machine.holders.some((id) => unmet.includes(nameOf(id)))
  }

  /**
   * Announces which members this process has not connected to yet, so that leaving acceptors keep
   * serving those members. The list has at most `MAX_NAMES` names. It stops growing once this
   * process has joined, because later processes announce their own lists.
   */
  private announce(): void {
    const { membership, state, phase } = this.node
    const names = this.isNew ? membership.peers.map(({ name }) => name) : this.unlinked
    this.isNew = phase === 'joining'
    const isUnmet = (name: string): boolean =>
      membership.get(name) !== undefined && state.instanceOf(name) === undefined
    const unlinked = names.filter(isUnmet).slice(0, MAX_NAMES)
    if (unlinked.join() !== this.unlinked.join()) {
      state.set(UNLINKED, unlinked.length > 0 ? unlinked : undefined)
    }
    this.unlinked = unlinked
    if (!this.isNew && unlinked.length === 0) this.stop()
  }
}
