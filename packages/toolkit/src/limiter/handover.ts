import { Condition, nextTurn } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'
import { MAX_BATCH } from './batcher.ts'
import type { Copy, Counts, Take } from './counts.ts'
import type { Peers } from './peers.ts'
import {
  decodeCopies,
  decodeKeys,
  encodeCopies,
  encodeKeys,
  encodeLegacyTakes,
  FETCH,
  STORE,
  TAKE,
} from './wire.ts'

/** The wait beyond the round trip. A take waits for this, so it is less than its caller allows. */
const FETCH_MS = 30
const STORE_MS = 2_000
/** A leaving process gives up when no owner has taken anything for this long. */
const STALLED_MS = 4_000

/**
 * Moves windows to the owners of their keys.
 *
 * When the owners change, each process sends away the windows that are no longer its own, and
 * forgets them once they are acknowledged. Until all have, which `Progress` keeps track of, an owner
 * fetches the window of a key before it counts, so a block holds during the move, too.
 */
export class Handover {
  /** The number of windows that other processes have taken over. */
  moved = 0
  private readonly node: ClusterNode
  private readonly peers: Peers
  private readonly counts: Counts
  private readonly progress: Condition
  /** The view for which every key here was checked. */
  private checkedView: string | undefined
  /** Keys that have to be checked again, because they were written since or could not be sent. */
  private pending = new Set<string>()
  private isRunning = false

  constructor(node: ClusterNode, peers: Peers, counts: Counts) {
    this.node = node
    this.peers = peers
    this.counts = counts
    this.progress = new Condition(node.clock)
    peers.respond(FETCH, decodeKeys, (keys) =>
      encodeCopies(keys.flatMap((key) => counts.copy(key) ?? [])),
    )
    peers.respond(STORE, decodeCopies, (copies) => {
      for (const copy of copies) counts.merge(copy)
      this.check(copies)
      return new Uint8Array(0)
    })
  }

  /** Gets the windows of these keys from the processes that may still have them. */
  async fetch(takes: readonly Take[]): Promise<void> {
    const { node, peers } = this
    const keys = encodeKeys(takes)
    const fetchFrom = async (member: string): Promise<void> => {
      const timeoutMs = FETCH_MS + 1.5 * peers.roundTrips.msTo(member)
      const answer = await peers.request(member, FETCH, keys, timeoutMs)
      for (const copy of (answer && decodeCopies(answer)) ?? []) this.counts.merge(copy)
    }
    await Promise.all(
      peers.progress.unsettled.filter((member) => node.canReach(member)).map(fetchFrom),
    )
  }

  /** These keys were written here, although some may belong to another process. */
  check(written: readonly { readonly key: string }[]): void {
    for (const { key } of written) {
      if (this.peers.otherOwner(key) !== undefined) this.pending.add(key)
    }
    this.announce()
  }

  announce(): void {
    const { progress } = this.peers
    // So a change of members costs no message in an application without limiters.
    if (this.counts.windows.size === 0) progress.report('empty')
    else if (this.pending.size > 0) progress.report('left over')
    else progress.report(this.isDone ? 'done' : 'sending')
  }

  /** Sends what belongs to others. What they do not take stays for the next call. */
  async run(): Promise<void> {
    this.peers.progress.inquire()
    if (this.isRunning || this.isDone) return
    this.isRunning = true
    do {
      const { view } = this.peers
      const keys = view === this.checkedView ? this.pending : this.counts.windows.keys()
      this.pending = new Set()
      this.checkedView = view
      this.announce()
      await this.send(keys)
    } while (this.checkedView !== this.peers.view && !this.node.isClosed)
    this.isRunning = false
    this.announce()
    this.progress.notify()
  }

  /** Resolves when this leaving process has nothing left that another one could take. */
  async finish(deadline: number): Promise<void> {
    const { clock, logger } = this.node
    const { windows } = this.counts
    const isFinished = (): boolean => windows.size === 0 || this.isDone || !this.hasSuccessor
    while (!isFinished()) {
      void this.run()
      const { moved } = this
      const waitMs = Math.min(STALLED_MS, deadline - clock.now())
      if (await this.progress.until(() => isFinished() || this.moved > moved, waitMs)) continue
      logger.warn(
        `The rate limit counts of ${windows.size} keys could not be handed over, and start again from zero.`,
      )
      return
    }
  }

  /** The last process to leave has nobody to hand over to, which is no fault. */
  get hasSuccessor(): boolean {
    const { view, self } = this.node
    return view.active.some(({ name, isLeaving }) => name !== self.name && !isLeaving)
  }

  private get isDone(): boolean {
    return !this.isRunning && this.pending.size === 0 && this.checkedView === this.peers.view
  }

  /** Goes through the keys in slices, so that a large table does not block the event loop. */
  private async send(keys: Iterable<string>): Promise<void> {
    const silent = new Set<string>()
    let slice: string[] = []
    for (const key of keys) {
      if (slice.push(key) < MAX_BATCH) continue
      await this.sendSlice(slice, silent)
      await nextTurn(this.node.clock)
      slice = []
      if (this.checkedView === this.peers.view && !this.node.isClosed) continue
      this.checkedView = undefined
      return
    }
    await this.sendSlice(slice, silent)
  }

  /** @param silent owners that did not answer in this pass, and must not hold up the others again */
  private async sendSlice(keys: readonly string[], silent: Set<string>): Promise<void> {
    const byOwner = new Map<string, Copy[]>()
    for (const key of keys) {
      const owner = this.peers.otherOwner(key)
      const copy = owner === undefined ? undefined : this.counts.copy(key)
      if (owner === undefined || copy === undefined) continue
      const copies = byOwner.get(owner) ?? []
      byOwner.set(owner, copies)
      copies.push(copy)
    }
    const sendTo = async ([owner, copies]: [string, Copy[]]): Promise<void> => {
      if (!silent.has(owner) && (await this.store(owner, copies)) === undefined) silent.add(owner)
      for (const copy of copies) {
        // If the receiver sees other owners, it may have sent the window back in the meantime.
        const isSafe =
          !silent.has(owner) &&
          !this.pending.has(copy.key) &&
          this.peers.otherOwner(copy.key) === owner
        if (isSafe && this.counts.release(copy)) this.moved++
        else this.pending.add(copy.key)
      }
      this.progress.notify()
    }
    await Promise.all(Array.from(byOwner, sendTo))
  }

  private store(owner: string, copies: readonly Copy[]): Promise<Uint8Array | undefined> {
    const { peers } = this
    if (!peers.isLegacy(owner)) return peers.request(owner, STORE, encodeCopies(copies), STORE_MS)
    const takes = copies.map(
      ({ key, count, resetAfterMs }): Take => ({
        key,
        operation: 'set',
        cost: resetAfterMs > 0 ? count : 0,
        limit: Number.POSITIVE_INFINITY,
        windowMs: Math.max(1, resetAfterMs),
      }),
    )
    return peers.request(owner, TAKE, encodeLegacyTakes(takes), STORE_MS)
  }
}
