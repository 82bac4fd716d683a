import { nextTurn } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { MAX_BATCH } from '../owned/batcher.ts'
import type { Table } from '../owned/kind.ts'
import type { OwnerPeers } from '../owned/peers.ts'
import { decode, encode } from '../owned/wire.ts'
import type { LastSeen } from './last-seen.ts'
import { type KeyState, type Tally, UNUSED } from './tally.ts'

/**
 * After sending notices about keys, a process pauses for this long per receiver before it sends
 * more. That limits it to about a hundred messages a second, however many peers it has. Urgent
 * notices and full batches do not wait for the pause to end.
 */
const PAUSE_PER_PEER_MS = 10
const MAX_INFORMED = 4_096
/** The key of a notice whose only purpose is to advance the receiver's logical clock. */
const TIME = ''

interface News {
  readonly isDeleted: boolean
  /** For a count that another process has reported, the logical time of that report. */
  readonly stamp: number | undefined
}

type Change = readonly [key: string, news: News]

/**
 * Sends and receives notices about keys. A key's owner notifies the other processes when the key
 * has used up its limit, so that they can refuse it without the owner. It also notifies them when
 * the count has decreased, so that they do not continue from an outdated count. Notices and answers
 * travel on the same link, so they arrive in order.
 */
export class Notices {
  private readonly node: ClusterNode
  private readonly peers: OwnerPeers
  private readonly table: Table<never, unknown, unknown>
  private readonly seen: LastSeen
  /** The keys to report in the next notice. */
  private readonly changed = new Map<string, News>()
  private isPaused = false
  private caller: string | undefined
  /**
   * The processes that we have told which keys have used up their limits, by instance id. At most
   * `MAX_INFORMED` are kept.
   *
   * An absent process stays in the set, so that it is not told again after a network split. It may
   * have reset some keys during the split, and our outdated counts would block them again.
   */
  private readonly informed = new Set<string>()

  constructor(node: ClusterNode, peers: OwnerPeers, table: Notices['table'], seen: LastSeen) {
    this.node = node
    this.peers = peers
    this.table = table
    this.seen = seen
    peers.listen(
      peers.handlers.notice,
      (data) => decode(seen.codec, data),
      (all, from) => {
        for (const tally of all.filter(({ key }) => key !== TIME)) {
          seen.noticed(tally, peers.instanceOf(from))
          const isReset = tally.setAt !== undefined || tally.count <= 0
          if (isReset && table.size > 0 && peers.otherOwner(tally.key) !== undefined)
            table.discard?.(tally.key, tally.setAt ?? tally.stamp)
        }
      },
    )
  }

  /**
   * Queues a notice about a key.
   * @param isUrgent if true, the notice is sent at once, even during a pause
   * @param stamp the logical time of the report that this notice passes on. With the current time
   * instead, an old count would undo a reset of which this process has not heard yet.
   */
  add(key: string, isUrgent = false, stamp?: number): void {
    if (this.node.view.joined.length < 2) return
    this.changed.set(key, { isDeleted: this.table.keyStateOf(key) === undefined, stamp })
    const urgentKey = isUrgent ? key : undefined
    if (!this.isPaused) this.sendAndPause(urgentKey)
    else if (isUrgent || this.changed.size >= MAX_BATCH) this.send(urgentKey)
  }

  /**
   * Counts a caller's operations, and delays the resulting notices to that caller until it has its
   * answer. A notice's count already includes the operations. A caller that read it and then timed
   * out would add them a second time. `send` has the exceptions.
   */
  countFor<Take, Result>(
    caller: string | undefined,
    takes: readonly Take[],
    count: (take: Take) => Result,
  ): Result[] {
    this.caller = caller
    const results = takes.map(count)
    this.caller = undefined
    return results
  }

  /**
   * Sends our logical time, and the keys that have used up their limits, to the processes that have
   * joined since the last call.
   */
  async informNewcomers(): Promise<void> {
    const { node, peers, table } = this
    // An application without limiters sends nothing.
    if (!this.seen.logicalClock.isUsed && table.size === 0) return
    const { remembering } = peers
    const newcomers = remembering.filter((member) => !this.informed.has(peers.instanceOf(member)))
    if (newcomers.length === 0) return
    for (const member of newcomers) this.informed.add(peers.instanceOf(member))
    for (const oldest of this.informed) {
      if (this.informed.size <= MAX_INFORMED) break
      this.informed.delete(oldest)
    }
    const setAt = this.seen.logicalClock.next(node.clock.now())
    this.notify(newcomers, [{ ...UNUSED, key: TIME, stamp: setAt, setAt }])
    const keys = [...table.keys()]
    for (let at = 0; at < keys.length && !node.isClosed; at += MAX_BATCH) {
      if (at > 0) await nextTurn(node.clock)
      const all = keys.slice(at, at + MAX_BATCH).flatMap((key): Tally[] => {
        const state = table.keyStateOf(key)
        // Only report keys that we own. For any other key our count may be outdated, because its
        // owner may have cleared it.
        const isNews = state?.isUsedUp === true && peers.otherOwner(key) === undefined
        return isNews ? [this.tallyOf(key, state)] : []
      })
      this.notify(newcomers, all)
    }
  }

  private sendAndPause(urgentKey?: string): void {
    this.isPaused = this.changed.size > 0 && !this.node.isClosed
    if (!this.isPaused) return
    this.node.clock.after(PAUSE_PER_PEER_MS * this.send(urgentKey), () => this.sendAndPause())
  }

  /** Sends the queued notices, and returns the number of receivers. */
  private send(urgentKey?: string): number {
    const { caller } = this
    const { remembering } = this.peers
    const changes = [...this.changed]
    this.changed.clear()
    const others = remembering.filter((member) => member !== caller)
    this.sendChanges(others, changes)
    if (caller !== undefined && remembering.includes(caller)) {
      // The caller must get our answer before a notice whose count includes its operations. If it
      // read the notice first and then timed out, it would count them twice. A notice need not wait
      // if it is urgent, or if its key was deleted. Such a notice reports a `set` or `delete`, so
      // its count includes no earlier operations.
      const waits = ([key]: Change): boolean =>
        key !== urgentKey && this.table.keyStateOf(key) !== undefined
      const [first, later] = [changes.filter((each) => !waits(each)), changes.filter(waits)]
      this.sendChanges([caller], first)
      if (later.length > 0) this.node.clock.defer(() => this.sendChanges([caller], later))
    }
    return remembering.length
  }

  private tallyOf(key: string, state: KeyState, reportedAt?: number): Tally {
    const setAt = this.table.setAtOf?.(key)
    const stamp = setAt || (reportedAt ?? this.seen.logicalClock.next(this.node.clock.now()))
    return { ...state, key, stamp, setAt }
  }

  private sendChanges(members: readonly string[], changes: readonly Change[]): void {
    const all = changes.flatMap(([key, { isDeleted, stamp }]): Tally[] => {
      // A key may have no entry because it was deleted, or because the entry was handed over to a
      // new owner after the notice was queued. Skip the key in the second case, or the receivers
      // would conclude that it was deleted.
      const state = this.table.keyStateOf(key) ?? (isDeleted ? UNUSED : undefined)
      return state === undefined ? [] : [this.tallyOf(key, state, stamp)]
    })
    this.notify(members, all)
  }

  private notify(members: readonly string[], all: readonly Tally[]): void {
    if (all.length === 0 || this.node.isClosed) return
    this.peers.send(members, this.peers.handlers.notice, encode(this.seen.codec, all))
  }
}
