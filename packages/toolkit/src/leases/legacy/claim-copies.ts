import { every } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { Driver } from '../peers/driver.ts'
import { TRAVEL_MS } from '../peers/machine/claim-log.ts'
import type { OlderCopies } from '../peers/older-processes.ts'
import { instanceOf, isProcessId } from '../peers/protocol.ts'
import type { OlderReleases } from './older-releases.ts'
import { type Claim, isPage, isPull, PULL, type Pull, type Reservation, VOTE } from './wire.ts'

const TICK_MS = 500

/** The progress of copying claims between this process and one process of version 0.1 or 0.2. */
class Transfer {
  cursor = 0
  instance = ''
  delivered = 0
  hasFetchedAll = false
  isRunning = false
}

/** Copies claims to and from processes of versions 0.1 and 0.2. */
export class ClaimCopies implements Feature, OlderCopies {
  /** When a page of claims was last sent or received with more pages still to follow. */
  progressAt = Number.NEGATIVE_INFINITY
  private readonly node: ClusterNode
  private readonly driver: Driver
  private readonly older: OlderReleases
  private readonly transfers = new Map<string, Transfer>()
  private cancel: CancelTimer | undefined

  constructor(node: ClusterNode, driver: Driver, older: OlderReleases) {
    this.node = node
    this.driver = driver
    this.older = older
  }

  start(): void {
    const { node } = this
    node.requests.handle(PULL, isPull, (request, { from }) => this.serve(from, request))
    node.departures.add((name) => this.transfers.delete(name))
    node.view.changes.add(() => this.replicate())
    this.cancel = every(node.clock, TICK_MS, () => this.replicate())
  }

  stop(): void {
    this.cancel?.()
  }

  isSynced(): boolean {
    const isDone = (name: string): boolean =>
      this.transferOf(name).hasFetchedAll ||
      this.older.isFirstRelease(name) ||
      this.node.isLost(name)
    return this.older.acceptors.filter((name) => this.older.names.includes(name)).every(isDone)
  }

  get successors(): string[] {
    return this.older.names.filter((name) => this.node.view.statusOf(name)?.isLeaving === false)
  }

  get hasCopy(): boolean {
    const { end } = this.driver.machine.log
    return this.successors.some((name) => this.transferOf(name).delivered >= end)
  }

  private serve(from: string, { cursor, instance, wantsReservations, copies }: Pull): object {
    const { node } = this
    const { log, acceptor } = this.driver.machine
    const now = node.clock.now()
    const page = log.after(now, instance === node.instanceId ? cursor : 0)
    this.transferOf(from).delivered = page.cursor
    if (!page.isLast) this.progressAt = now
    const live = new Map<string, Reservation>()
    for (const { owner, until, leases } of acceptor.table.sessions.values()) {
      if (!page.isLast || until <= now || (!wantsReservations && copies.length === 0)) continue
      const isNewer = isProcessId(owner)
      const holder = isNewer ? instanceOf(owner) : owner.split('-')[0]
      for (const { name, ticket } of leases) {
        live.set(name, [name, until - now, isNewer ? `${owner} ${ticket}` : owner, holder])
      }
    }
    return {
      ...page,
      claims: page.claims.map((entry) => entry.slice(0, 3)),
      instance: node.instanceId,
      view: JSON.stringify(this.older.acceptors),
      token: acceptor.table.highestToken,
      reservations: wantsReservations ? [...live.values()] : [],
      released: copies.filter(([key, , id]) => page.isLast && live.get(key)?.[2] !== id),
    }
  }

  private replicate(): void {
    const { node, older } = this
    if (!older.arePresent) return
    const { acceptors } = older
    const { successors } = this
    const { isNeeded } = this.driver.machine
    if (!isNeeded && node.phase !== 'joining' && !acceptors.includes(node.self.name)) return
    for (const name of older.reachable) {
      const transfer = this.transferOf(name)
      const isSource = !successors.includes(name) || !transfer.hasFetchedAll
      if (!transfer.isRunning && (isSource || acceptors.includes(name)))
        void this.copy(name, transfer)
    }
  }

  private async copy(name: string, transfer: Transfer): Promise<void> {
    transfer.isRunning = true
    const step = this.older.isFirstRelease(name) ? this.push.bind(this) : this.pull.bind(this)
    while (!this.node.isClosed && (await step(name, transfer))) this.progressAt = this.driver.now()
    transfer.isRunning = false
  }

  /** Fetches one page of claims from the older process. Returns whether more pages follow. */
  private async pull(name: string, transfer: Transfer): Promise<boolean> {
    const { cursor, instance } = transfer
    const request: Pull = { cursor, instance, wantsReservations: false, copies: [] }
    const page = await this.older.ask(name, PULL, request)
    if (!isPage(page)) {
      if (page !== undefined) this.node.countMalformed()
      return false
    }
    const { table } = this.driver.machine.acceptor
    if (page.claims.length > 0 && !this.driver.hasRoom('copy')) return false
    for (const entry of page.claims) importClaim(this.driver, entry)
    table.highestToken = Math.max(table.highestToken, page.token)
    transfer.cursor = page.cursor
    transfer.instance = page.instance
    transfer.hasFetchedAll ||= page.isLast
    return !page.isLast
  }

  /**
   * Sends one page of claims to a process of version 0.1, which does not support pulls. That
   * version pushes its own claims, and expects its peers to do the same.
   */
  private async push(name: string, transfer: Transfer): Promise<boolean> {
    const page = this.driver.machine.log.after(this.driver.now(), transfer.delivered)
    const taken = page.claims.map(([key, leftMs]): Claim => [key, leftMs])
    const request = { taken, told: this.older.acceptors }
    if (taken.length > 0 && (await this.older.ask(name, VOTE, request)) !== true) return false
    transfer.delivered = page.cursor
    transfer.hasFetchedAll = true
    return !page.isLast
  }

  private transferOf(name: string): Transfer {
    const transfer = this.transfers.get(name) ?? new Transfer()
    this.transfers.set(name, transfer)
    return transfer
  }
}

/**
 * Adds a claim from a process of version 0.1 or 0.2 to the log. That process may have recorded the
 * claim although it never won a quorum. So if the log has an unexpired claim of the same key, the
 * imported claim can extend it, but does not replace its holder.
 */
export function importClaim(driver: Driver, [key, leftMs, holder = '']: Claim): void {
  const { machine } = driver
  const now = driver.now()
  const known = machine.log.get(key)
  const isKnown = holder !== '' && known?.holder === holder
  if (known !== undefined && (isKnown || now + leftMs <= known.until + TRAVEL_MS)) return
  const isLive = known !== undefined && known.until > now
  machine.log.write(now, key, isLive ? known.holder : holder, now + leftMs, known?.epoch ?? 0)
  machine.merging.offerLog()
}
