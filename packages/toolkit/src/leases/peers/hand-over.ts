import { sleep } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import { Joining } from '../../node/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import { Driver } from './driver.ts'
import { acceptorCount } from './machine/choose.ts'
import { OlderReleases } from './older-releases.ts'

/** How long a leaving acceptor whose claims are safe waits for successors that do not answer. */
const SILENT_MS = 700
/** How long it waits for those that do, and a joining process for its place among the acceptors. */
const CHANGE_MS = 3_000
/** A leaving process with the only copy of a claim sits out an outage that gossip would not notice. */
const OUTAGE_MS = 10_000
const POLL_MS = 5
const OFFER_INTERVAL_MS = 250

/** Keeps a deploy from outrunning the copying of claims, as a process joins and as it leaves. */
export class HandOver implements Feature {
  private readonly node: ClusterNode
  private readonly driver: Driver
  private readonly older: OlderReleases
  private expectedSince: number | undefined
  private retiredAt: number | undefined
  private hasWarned = false

  constructor(node: ClusterNode) {
    this.node = node
    this.driver = node.use(Driver)
    this.older = node.use(OlderReleases)
  }

  start(): void {
    this.node
      .use(Joining)
      .watchCopy(() =>
        this.isSynced() && this.older.isSynced() ? 0 : this.driver.machine.log.size,
      )
  }

  /** A process that will be an acceptor has the claims before it is ready and others may leave. */
  isSynced(): boolean {
    const { driver } = this
    const { epochs, acceptor, replication } = driver.machine
    const [leader] = epochs.current?.acceptors ?? []
    if (epochs.current === undefined || driver.statusOf(leader) !== 'up') return true
    if (!replication.hasFetched(leader)) return false
    if (acceptor.epoch !== undefined) return true
    const { acceptors } = epochs.current
    const hasRoom = acceptors.length < acceptorCount(driver.peers().length, driver.minimum())
    if (!hasRoom && !acceptors.includes(driver.self)) return true
    this.expectedSince ??= driver.now()
    return driver.now() >= this.expectedSince + CHANGE_MS
  }

  async handOver(_graceMs: number, deadline: number): Promise<void> {
    const { node, driver, older } = this
    if (!node.isStarted) return
    const { clock } = node
    const { machine } = driver
    this.retiredAt ??= clock.now()
    const since = this.retiredAt
    for (let offeredAt = since; machine.isNeeded; await sleep(clock, POLL_MS)) {
      const now = clock.now()
      const successors = driver.peers().filter(({ isLeaving }) => !isLeaving)
      const up = successors.filter(({ id }) => driver.statusOf(id) === 'up')
      const isAlone = successors.length + older.successors.length === 0
      // Successors that vanish at once are leaving too, as in a shutdown of all. Later ones failed.
      if (isAlone && now < since + SILENT_MS) return
      const isSafe = this.hasCopy(successors.map(({ id }) => id))
      const waitMs = isSafe ? this.patienceMs(successors.length, since) : OUTAGE_MS
      const progressAt = Math.max(since, machine.replication.progressAt, older.progressAt)
      if (isAlone || now >= Math.min(deadline, progressAt + waitMs)) {
        if (!isSafe) this.warn()
        return
      }
      if (isSafe || up.length === 0 || now < offeredAt + OFFER_INTERVAL_MS) continue
      offeredAt = now
      driver.run(({ replication }) => replication.offer(up[0].id))
    }
  }

  /** The process that has the copy may have been leaving too, behind a broken link. */
  completeWork(): void {
    const { node, driver } = this
    if (!node.isStarted || !driver.machine.isNeeded) return
    const staying = driver.peers().flatMap(({ id, isLeaving }) => (isLeaving ? [] : [id]))
    if (staying.length > 0 && !this.hasCopy(staying)) this.warn()
  }

  /** Whether a process that stays has all the claims of this one. */
  private hasCopy(successors: readonly string[]): boolean {
    const { log, replication, epochs, merging } = this.driver.machine
    const leader = epochs.current?.acceptors[0]
    const hasAll = (id: string): boolean =>
      replication.hasDelivered(id) || (id === leader && !merging.hasUnoffered)
    return log.size === 0 || successors.some(hasAll) || this.older.hasCopy
  }

  /** Below the minimum, no epoch without this process can begin. */
  private patienceMs(successors: number, since: number): number {
    const { driver } = this
    const isLeader = driver.machine.epochs.current?.acceptors[0] === driver.self
    if (successors === 0 || (successors < driver.minimum() && !isLeader)) return 0
    return driver.machine.changingAt >= since ? CHANGE_MS : SILENT_MS
  }

  private warn(): void {
    if (this.hasWarned) return
    this.hasWarned = true
    this.node.logger.warn(
      'This process leaves with claims that it could not hand over. They may be won again.',
    )
  }
}
