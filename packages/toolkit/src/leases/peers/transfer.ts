import { sleep } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Acceptor } from './acceptor.ts'
import {
  isPullResponse,
  PULL,
  type PullRequest,
  type PullResponse,
  STORE,
  VOTE,
} from './protocol.ts'

const TIMEOUT_MS = 3_000
const FIRST_RETRY_MS = 10
const LONGEST_RETRY_MS = 250

/** One attempt to catch up with the other acceptors. Each change of acceptors begins a new one. */
export interface Epoch {
  readonly acceptors: readonly string[]
  readonly view: string
  readonly since: number
  isCaughtUp: boolean
}

/** Moves claims and reservations between this process and one other. */
export class Transfer {
  /** The latest epoch in which we fetched all of its state while it saw the same acceptors. */
  agreedIn: Epoch | undefined
  hasFetchedAll = false
  /** When a page last came or went that had more behind it. */
  progressAt = Number.NEGATIVE_INFINITY
  /** When the other process last had all of our state. */
  deliveredAt = Number.NEGATIVE_INFINITY
  /** How far the other process has been sent our claims. */
  sentCursor = 0
  private readonly node: ClusterNode
  private readonly acceptor: Acceptor
  private readonly peer: string
  private readonly epoch: () => Epoch
  private cursor = 0
  private instance = ''
  private isRunning = false

  constructor(node: ClusterNode, acceptor: Acceptor, peer: string, epoch: () => Epoch) {
    this.node = node
    this.acceptor = acceptor
    this.peer = peer
    this.epoch = epoch
  }

  /** Version 0.1 neither serves nor sends pulls. It pushes its claims, and expects the same. */
  get isLegacy(): boolean {
    const { state } = this.node
    return state.instanceOf(this.peer) !== undefined && state.get(this.peer, STORE) === undefined
  }

  /** Goes on until nothing is left to do, and never rejects. */
  async run(): Promise<void> {
    if (this.isRunning) return
    this.isRunning = true
    const { node } = this
    let retryMs = FIRST_RETRY_MS
    while (!node.isClosed && node.membership.get(this.peer) !== undefined) {
      const next = await (this.isLegacy ? this.push() : this.pull())
      if (next === 'done') break
      if (next === 'more') this.progressAt = node.clock.now()
      else {
        await sleep(node.clock, retryMs)
        retryMs = Math.min(2 * retryMs, LONGEST_RETRY_MS)
      }
    }
    this.isRunning = false
  }

  serve({ cursor, instance, wantsReservations, copies }: PullRequest): PullResponse {
    const { acceptor, node, peer } = this
    const now = node.clock.now()
    const page = acceptor.claims.after(now, instance === node.instanceId ? cursor : 0)
    const reservations =
      page.isLast && wantsReservations ? acceptor.list(now, (source) => source !== peer) : []
    const released = copies.filter(
      ([key, , id]) => page.isLast && acceptor.holderOf(now, key) !== id,
    )
    this.sentCursor = page.cursor
    if (!page.isLast) this.progressAt = now
    else if (reservations.length === 0 && released.length === copies.length) this.deliveredAt = now
    const { view } = this.epoch()
    return {
      ...page,
      instance: node.instanceId,
      view,
      token: acceptor.highestToken,
      reservations,
      released,
    }
  }

  private async pull(): Promise<'more' | 'retry' | 'done'> {
    const { acceptor, node, peer, cursor, instance } = this
    const epoch = this.epoch()
    const copies = acceptor.list(node.clock.now(), (source) => source === peer)
    const wantsReservations = this.isAwaited()
    const request: PullRequest = { cursor, instance, wantsReservations, copies }
    const page = await this.send(PULL, request)
    if (!isPullResponse(page)) {
      if (page !== undefined) node.countMalformed()
      return this.isAwaited() ? 'retry' : 'done'
    }
    const now = node.clock.now()
    for (const entry of page.claims) acceptor.merge(now, entry)
    for (const entry of page.released) acceptor.dropCopy(peer, entry)
    for (const entry of page.reservations) acceptor.copy(now, peer, entry)
    acceptor.highestToken = Math.max(acceptor.highestToken, page.token)
    this.cursor = page.cursor
    this.instance = page.instance
    if (!page.isLast) return 'more'
    this.hasFetchedAll = true
    if (page.view === epoch.view) this.agreedIn = epoch
    const mayHaveCopies = copies.length + page.reservations.length > page.released.length
    return mayHaveCopies || this.isAwaited() ? 'retry' : 'done'
  }

  private async push(): Promise<'more' | 'done'> {
    const { clock } = this.node
    const { acceptors } = this.epoch()
    if (!acceptors.includes(this.peer)) return 'done'
    const { claims, cursor, isLast } = this.acceptor.claims.after(clock.now(), this.sentCursor)
    const isSent =
      claims.length === 0 || (await this.send(VOTE, { taken: claims, told: acceptors }))
    if (isSent !== true) return 'done'
    this.sentCursor = cursor
    if (isLast) this.deliveredAt = clock.now()
    return isLast ? 'done' : 'more'
  }

  private isAwaited(): boolean {
    const epoch = this.epoch()
    return !epoch.isCaughtUp && this.agreedIn !== epoch
  }

  private send(handler: string, data: unknown): Promise<unknown> {
    const options = { timeoutMs: TIMEOUT_MS }
    return this.node.requests.request(this.peer, handler, data, options).catch(() => undefined)
  }
}
