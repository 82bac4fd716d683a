import { nextTurn } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { MAX_BATCH } from '../owned/batcher.ts'
import type { Keyed } from '../owned/kind.ts'
import type { OwnerPeers } from '../owned/peers.ts'
import { decode, encode } from '../owned/wire.ts'
import type { LastSeen } from './last-seen.ts'
import type { Notices } from './notices.ts'
import type { Tally } from './tally.ts'

const RESTORE_MS = 2_000

/**
 * Sends the last count that this process saw for a key to the key's new owner, because the former
 * owner may have crashed or be unable to hand the count over. An owner only adopts the count if its
 * own is lower.
 */
export class CountRecovery {
  private readonly node: ClusterNode
  private readonly peers: OwnerPeers
  private readonly store: (tally: Tally) => void
  private readonly seen: LastSeen
  private readonly notices: Notices
  /**
   * Lets `run` skip its pass over the keys while the owners stay the same. It is the value of
   * `view` when the latest pass began, or undefined if a new pass is needed.
   */
  private doneView: string | undefined
  private isRunning = false
  /**
   * Tracks the operations that have arrived but are not counted yet. The map is keyed by caller and
   * rate limit key. Each value is a promise that resolves when it is those operations' turn to be
   * counted.
   */
  private readonly uncounted = new Map<string, Promise<unknown>>()
  private listedOwners: readonly string[] | undefined
  private listedView = ''

  constructor(
    node: ClusterNode,
    peers: OwnerPeers,
    seen: LastSeen,
    notices: Notices,
    store: (tally: Tally) => void,
  ) {
    this.node = node
    this.peers = peers
    this.store = store
    this.seen = seen
    this.notices = notices
    peers.listen(
      peers.handlers.restore,
      (data) => decode(seen.codec, data),
      (all, from) => {
        for (const tally of all) {
          const counting = this.uncounted.get(`${from}\n${tally.key}`)
          if (counting === undefined) this.restore(tally)
          else void counting.then(() => this.restore(tally))
        }
      },
    )
    // Go through all keys again whenever a member departs. It may restart under the same name
    // without its counts, which does not change the list of owners.
    node.departures.add(() => this.repeat())
    seen.onWrite = (key) => this.check(key)
  }

  /**
   * Moves the last count that this process saw for a key into its own counter table. Call this
   * before this process counts an operation as the key's owner.
   */
  restoreHere(key: string): void {
    const all = this.seen.talliesFor(key)
    if (all.length > 0) this.seen.delete(key)
    for (const tally of all) this.restore(tally)
  }

  /**
   * Prevents a caller's operations from being counted twice. A caller that times out counts them
   * locally, and may send us the resulting count. If we adopted that count and then counted the
   * operations, we would include them twice. So we count the operations first, and only then
   * process the caller's count.
   * @param fetched resolves when the keys' entries have arrived from their former owners. The
   * operations are counted right then, before any later ones.
   */
  holdUntil(fetched: Promise<unknown>, caller: string, takes: readonly Keyed[]): void {
    const { uncounted } = this
    const names = takes.map(({ key }) => `${caller}\n${key}`)
    const release = (): void => {
      for (const name of names) if (uncounted.get(name) === counted) uncounted.delete(name)
    }
    const counted = fetched.then(release, release)
    for (const name of names) uncounted.set(name, counted)
  }

  /**
   * Before operations are sent to an owner, sends it the counts that it lacks for their keys. Those
   * counts cannot wait until the background pass in `run` reaches the keys.
   */
  sendAhead(member: string, owner: string, takes: readonly Keyed[]): void {
    const { peers, seen } = this
    if (this.isDone && !seen.hasPendingResets) return
    const lacking = takes.flatMap(({ key }) => seen.talliesFor(key, owner))
    if (lacking.length > 0)
      peers.send([member], peers.handlers.restore, encode(seen.codec, lacking))
  }

  /** Makes the next `run` check every key, even if the owners stay the same. */
  repeat(): void {
    this.doneView = undefined
  }

  /**
   * Sends each owner the counts that it lacks. Counts that are not confirmed are sent again by the
   * next call.
   */
  async run(): Promise<void> {
    if (this.doneView === this.view) return
    // Request a new pass over the keys, even if one is running. Suppose that the owners change, and
    // change back before the running pass notices. That pass would look complete, although it sent
    // some counts to the wrong owners.
    this.repeat()
    if (this.isRunning) return
    this.isRunning = true
    let view: string
    do {
      view = this.view
      this.doneView = view
      await this.sendAll(false)
    } while (view !== this.view && !this.node.isClosed)
    this.isRunning = false
  }

  /**
   * Called when this process leaves. Sends every key that it has seen use up its limit to the key's
   * owner, which then notifies all processes. Otherwise, once a deploy has replaced the processes
   * that saw the key, only the owner would know that the key is used up.
   */
  handOver(): Promise<void> {
    return this.sendAll(true)
  }

  /**
   * Whether every owner has all the counts that this process saw. If so, an operation need not
   * check whether its key has a count that the owner lacks.
   */
  get isDone(): boolean {
    return !this.isRunning && this.doneView === this.view
  }

  /**
   * Identifies the current owners. Unlike `peers.view`, it distinguishes an owner from an earlier
   * process with the same name.
   */
  private get view(): string {
    const { peers } = this
    const { owners } = peers
    if (owners !== this.listedOwners) {
      this.listedOwners = owners
      this.listedView = [peers.view, ...owners.map((name) => peers.instanceOf(name))].join()
    }
    return this.listedView
  }

  private check(key: string): void {
    if (this.doneView === undefined) return
    const member = this.peers.otherOwner(key)
    const owner = member === undefined ? undefined : this.peers.instanceOf(member)
    if (this.seen.talliesFor(key, owner).length > 0) this.repeat()
  }

  private restore(tally: Tally): void {
    if (tally.count <= 0 && !tally.isBlocked && !tally.isReset) return
    this.store(tally)
    // Notify the other processes of a used-up key, unless there are no owners. Without owners,
    // every process treats every key as its own. Each receiver would restore the count and send a
    // notice in turn, without end.
    if (tally.isUsedUp && this.peers.owners.length > 0)
      this.notices.add(tally.key, false, tally.stamp)
  }

  /**
   * Sends the counts in batches and yields between them, so that a large table does not block the
   * event loop.
   */
  private async sendAll(isLeaving: boolean): Promise<void> {
    const keys = this.seen.keys()
    const silent = new Set<string>()
    for (let at = 0; at < keys.length && !this.node.isClosed; at += MAX_BATCH) {
      if (at > 0) await nextTurn(this.node.clock)
      const byOwner = this.lackingByOwner(keys.slice(at, at + MAX_BATCH), isLeaving)
      const sendTo = async ([member, all]: [string, Tally[]]): Promise<void> => {
        if (silent.has(member) || !(await this.send(member, all))) silent.add(member)
      }
      await Promise.all(Array.from(byOwner, sendTo))
    }
    if (silent.size > 0) this.repeat()
  }

  private lackingByOwner(keys: readonly string[], isLeaving: boolean): Map<string, Tally[]> {
    const { peers, seen } = this
    const byOwner = new Map<string, Tally[]>()
    for (const key of keys) {
      const member = peers.otherOwner(key)
      if (member === undefined) this.restoreHere(key)
      else {
        const lacking = seen.talliesFor(key, isLeaving ? undefined : peers.instanceOf(member))
        if (!lacking.some(({ isUsedUp }) => isUsedUp || !isLeaving)) continue
        byOwner.getOrInsert(member, []).push(...lacking)
      }
    }
    return byOwner
  }

  private async send(member: string, all: readonly Tally[]): Promise<boolean> {
    const { node, peers } = this
    const owner = peers.instanceOf(member)
    const data = encode(this.seen.codec, all)
    const { restore } = peers.handlers
    if (!(await node.requests.transferBytes(member, restore, data, RESTORE_MS))) return false
    for (const { key } of all) this.seen.markKnownTo(key, owner)
    return true
  }
}
