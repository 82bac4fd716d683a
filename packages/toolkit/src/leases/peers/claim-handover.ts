import type { Feature } from '../../node/feature.ts'
import type { Joining } from '../../node/lifecycle/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { BusyHolders } from './busy-holders.ts'
import type { Driver } from './driver.ts'
import { acceptorCount } from './machine/choose.ts'
import type { OlderCopies } from './older-processes.ts'
import { nameOf } from './protocol.ts'

/** How long a leaving acceptor whose claims are safe waits for successors that do not answer. */
const SILENT_MS = 700
/** How long it waits for those that do, and a joining process for its place among the acceptors. */
const CHANGE_MS = 3_000
/** A leaving process with the only copy of a claim sits out an outage that gossip would not notice. */
const OUTAGE_MS = 10_000
/** After a link is back, the member's state needs this long to show whether it is leaving too. */
const RESYNC_MS = 1_500
const OFFER_INTERVAL_MS = 250
const WARNING =
  'This process leaves with claims that it could not hand over. They may be won again.'

interface Parts {
  readonly joining: Joining
  readonly driver: Driver
  readonly older: OlderCopies
  readonly busy: BusyHolders
}

/** Keeps a deploy from outrunning the copying of claims, as a process joins and as it leaves. */
export class ClaimHandover implements Feature {
  private readonly node: ClusterNode
  private readonly joining: Joining
  private readonly driver: Driver
  private readonly older: OlderCopies
  private readonly busy: BusyHolders
  /** When each successor was last found unreachable, while this process leaves. */
  private readonly cutOffAt = new Map<string, number>()
  private expectedSince: number | undefined
  private retiredAt: number | undefined

  constructor(node: ClusterNode, { joining, driver, older, busy }: Parts) {
    this.node = node
    this.joining = joining
    this.driver = driver
    this.older = older
    this.busy = busy
  }

  start(): void {
    const { joining, driver, older } = this
    const isSynced = (): boolean => this.isSynced() && older.isSynced()
    joining.waitForCopy(() => (isSynced() ? undefined : driver.machine.log.size))
  }

  /** A process that will be an acceptor has the claims before it is ready and others may leave. */
  private isSynced(): boolean {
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

  async handOver(deadline: number): Promise<void> {
    const { node, driver, older } = this
    if (!node.isStarted) return
    const staying = this.busy.untilReplaceable(deadline - OUTAGE_MS)
    if (staying !== undefined) await staying
    const { machine } = driver
    this.retiredAt ??= driver.now()
    const since = this.retiredAt
    let offeredAt = since
    const isAlone = (): boolean => this.successors.length + older.successors.length === 0
    const isDone = (): boolean => {
      const now = driver.now()
      // Successors that vanish at once are leaving too, as in a shutdown of all. Later ones failed.
      if (!machine.isNeeded || (isAlone() && now < since + SILENT_MS)) return true
      const taker = this.successors.find((id) => driver.statusOf(id) === 'up')
      if (taker === undefined || this.isSafe || now < offeredAt + OFFER_INTERVAL_MS) return false
      offeredAt = now
      driver.run(({ replication }) => replication.offer(taker))
      return false
    }
    const progressAt = (): number =>
      Math.max(since, machine.replication.progressAt, older.progressAt)
    const stallsAt = (): number => (isAlone() ? since : progressAt() + this.patienceMs(since))
    const hasFinished = await node.leaving.until(isDone, deadline, stallsAt)
    if (!hasFinished && !this.isSafe) node.leaving.warn(WARNING)
  }

  /** The process that has the copy may have been leaving too, behind a broken link. */
  completeWork(): void {
    const { node, driver } = this
    if (!node.isStarted || !driver.machine.isNeeded) return
    if (this.successors.length > 0 && !this.isSafe) node.leaving.warn(WARNING)
  }

  /** Sends the releases and answers that wait for the end of the turn. */
  exit(): undefined {
    this.driver.flush()
  }

  /** The ids of the successors that have epochs. The oldest are the likeliest acceptors. */
  private get successors(): string[] {
    const ids = new Map(this.driver.peers().map(({ id }) => [nameOf(id), id]))
    return this.node.view.successors('oldest').flatMap((name) => ids.get(name) ?? [])
  }

  /** Whether a process that stays has all the claims of this one. */
  private get isSafe(): boolean {
    const { driver } = this
    const { log, replication, epochs, merging } = driver.machine
    const leader = epochs.current?.acceptors[0]
    const hasAll = (id: string): boolean =>
      replication.hasDelivered(id) || (id === leader && !merging.hasUnoffered)
    // Without a link, we would not hear that it is leaving too.
    const staying = this.successors.filter((id) => {
      if (driver.statusOf(id) === 'unreachable') this.cutOffAt.set(id, driver.now())
      return driver.now() >= (this.cutOffAt.get(id) ?? Number.NEGATIVE_INFINITY) + RESYNC_MS
    })
    return log.size === 0 || staying.some(hasAll) || this.older.hasCopy
  }

  private patienceMs(since: number): number {
    if (!this.isSafe) return OUTAGE_MS
    const { driver } = this
    const { length } = this.successors
    const isLeader = driver.machine.epochs.current?.acceptors[0] === driver.self
    // Below the minimum, no epoch without this process can begin.
    if (length === 0 || (length < driver.minimum() && !isLeader)) return 0
    // A change that has to wait for a busy holder's answer could cost it its leases.
    const { changingAt, holders } = driver.machine
    return changingAt >= since || holders.length > 0 ? CHANGE_MS : SILENT_MS
  }
}
