import { isLoopback } from '../../discovery/loopback.ts'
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
/** An outage of under 5 s, the next round of discovery, and the arrival of the newcomer's state. */
const NEWCOMER_MS = 7_000
const OFFER_INTERVAL_MS = 250
const WARNING =
  'This process leaves with claims that it could not hand over. They may be won again.'

interface Parts {
  readonly joining: Joining
  readonly driver: Driver
  readonly older: OlderCopies
  readonly busy: BusyHolders
  /** False once a coordinator decides alone. */
  readonly isVoting: () => boolean
}

/** Keeps a deploy from outrunning the copying of claims, as a process joins and as it leaves. */
export class ClaimHandover implements Feature {
  private readonly node: ClusterNode
  private readonly joining: Joining
  private readonly driver: Driver
  private readonly older: OlderCopies
  private readonly busy: BusyHolders
  private readonly isVoting: () => boolean
  /** When each successor was last found unreachable, while this process leaves. */
  private readonly cutOffAt = new Map<string, number>()
  private expectedSince: number | undefined
  private offeringSince: number | undefined
  private searchingUntil: number | undefined

  constructor(node: ClusterNode, { joining, driver, older, busy, isVoting }: Parts) {
    this.node = node
    this.joining = joining
    this.driver = driver
    this.older = older
    this.busy = busy
    this.isVoting = isVoting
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

  /** Searches early, while those that stop together with this process still answer. */
  drain(): Promise<void> {
    if (this.node.isStarted) this.searchForNewcomer()
    return Promise.resolve()
  }

  async handOver(deadline: number): Promise<void> {
    const { node } = this
    if (!node.isStarted) return
    const staying = this.busy.untilReplaceable(deadline - OUTAGE_MS)
    if (staying !== undefined) await staying
    // The work that was drained may have won the first claim.
    this.searchForNewcomer()
    await this.offer(deadline)
    if (!this.awaitsNewcomer()) return
    await node.leaving.until(() => !this.awaitsNewcomer(), deadline)
    await this.offer(deadline)
  }

  private searchForNewcomer(): void {
    const { node, driver } = this
    if (this.searchingUntil !== undefined || driver.machine.log.size === 0) return
    // No outage separates the processes of one machine.
    if (isLoopback(node.membership.self.host)) return
    this.searchingUntil = driver.now() + Math.min(NEWCOMER_MS, node.drainTimeoutMs)
    this.joining.search?.refresh(this.searchingUntil)
  }

  /**
   * A newcomer whose connections are refused reports ready, so a deploy may stop the last process
   * with the claims during a short outage. The newcomer would then win them again.
   */
  private awaitsNewcomer(): boolean {
    const { node, driver, joining, searchingUntil } = this
    if (searchingUntil === undefined || driver.now() >= searchingUntil) return false
    if (!this.isAlone || this.isSafe || !this.isVoting()) return false
    return joining.search?.isRefreshing === true || node.view.unknown.length > 0
  }

  private async offer(deadline: number): Promise<void> {
    const { node, driver, older } = this
    const { machine } = driver
    this.offeringSince ??= driver.now()
    const since = this.offeringSince
    let offeredAt = since
    const isDone = (): boolean => {
      const now = driver.now()
      // Successors that vanish at once are leaving too, as in a shutdown of all. Later ones failed.
      if (!machine.isNeeded || (this.isAlone && now < since + SILENT_MS)) return true
      const taker = this.successors.find((id) => driver.statusOf(id) === 'up')
      if (taker === undefined || this.isSafe || now < offeredAt + OFFER_INTERVAL_MS) return false
      offeredAt = now
      driver.run(({ replication }) => replication.offer(taker))
      return false
    }
    const progressAt = (): number =>
      Math.max(since, machine.replication.progressAt, older.progressAt)
    const stallsAt = (): number => (this.isAlone ? since : progressAt() + this.patienceMs(since))
    const hasFinished = await node.leaving.until(isDone, deadline, stallsAt)
    if (!hasFinished && !this.isSafe) node.leaving.warn(WARNING)
    // No successor is being waited for, so one that turns up later gets the whole time.
    if (this.isAlone) this.offeringSince = undefined
  }

  /** The process that has the copy may have been leaving too, behind a broken link. */
  completeWork(): void {
    const { node, driver } = this
    if (!node.isStarted || !driver.machine.isNeeded) return
    if (this.successors.length > 0 && !this.isSafe) node.leaving.warn(WARNING)
  }

  lastCopy(): string | undefined {
    const { driver } = this
    if (!this.isVoting() || !this.isAlone || this.isSafe) return undefined
    return driver.machine.log.hasUnexpired(driver.now())
      ? 'the claims, which can be won again'
      : undefined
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

  private get isAlone(): boolean {
    return this.successors.length + this.older.successors.length === 0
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
