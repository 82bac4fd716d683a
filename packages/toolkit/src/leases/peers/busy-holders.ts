import { list, text } from '../../common/shapes.ts'
import { every } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { Driver } from './driver.ts'
import { nameOf, STAYS, UNLINKED } from './protocol.ts'

const TICK_MS = 500
const MOST_NAMES = 32

const isNames = list(text)

/**
 * A holder that works in long steps needs several of them to open a link. If a deploy replaced its
 * acceptors sooner, it could renew nowhere. So a newcomer says whom it has not met, and a leaving
 * acceptor keeps that role while one of those renews leases with it.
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

  /** It comes before the others learn that this process leaves, since they would replace it. */
  drain(): Promise<void> {
    const { isStarted, state, view, self } = this.node
    if (isStarted && view.standingOf(self.name)?.isLeaving === false && this.isReliedOn) {
      this.isStaying = true
      state.set(STAYS, true)
    }
    return Promise.resolve()
  }

  /** Resolves when this process may be replaced as an acceptor. Undefined: it may be already. */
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

  /** Once the process has joined, the list only shrinks. Later newcomers speak for themselves. */
  private announce(): void {
    const { membership, state, phase } = this.node
    const names = this.isNew ? membership.peers.map(({ name }) => name) : this.unlinked
    this.isNew = phase === 'joining'
    const isUnmet = (name: string): boolean =>
      membership.get(name) !== undefined && state.instanceOf(name) === undefined
    const unlinked = names.filter(isUnmet).slice(0, MOST_NAMES)
    if (unlinked.join() !== this.unlinked.join()) {
      state.set(UNLINKED, unlinked.length > 0 ? unlinked : undefined)
    }
    this.unlinked = unlinked
    if (!this.isNew && unlinked.length === 0) this.stop()
  }
}
