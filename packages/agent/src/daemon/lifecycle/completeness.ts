import type { KeyValueStore } from '@hearsay/kv'
import { hasCopiedPeers } from '@hearsay/kv/internal'
import { httpLimits } from '../../contract/limits.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import type { FirstCopy } from './first-copy.ts'
import type { Lack } from './lack.ts'

const CHECK_MS = 5_000
/**
 * How long we give a full store to notice that it is behind, after it has refused a write from a
 * peer. It notices at its next comparison of keys with that peer, which can be 30 s later.
 */
const COMPARED_MS = 45_000
const POLL_MS = 20

/**
 * Why the store is known to have lost keys. Unlike a lag behind other members, a loss is remembered
 * even if all those members go away.
 * - `damaged`: its files were damaged. This ends when the store has caught up with its peers. The
 *   damaged files bring it back at every start, until the operator deletes them.
 * - `full`: it had no room for some keys. This too ends when the store has caught up.
 * - `full-source-gone`: a member went away while the state was `full`. The remaining members may
 *   have had no room for the same keys, so catching up with them proves nothing. The state returns
 *   to `full` only when the store has room again.
 */
type Loss = 'none' | 'damaged' | 'full' | 'full-source-gone'

/**
 * Tracks why this agent may lack keys, so that an incomplete export does not replace a complete
 * backup.
 */
export class Completeness implements Disposable {
  private readonly store: KeyValueStore
  private readonly copy: FirstCopy
  private readonly wasLast: boolean
  private readonly timer = setInterval(() => this.check(), CHECK_MS).unref()
  private loss: Loss = 'none'
  /** How many replicated writes the store had refused for lack of space, as of the last check. */
  private refusals = 0
  /** When the wait of `COMPARED_MS` after the latest refused write ends. */
  private comparedAt = 0

  /** @param wasLast whether this agent was the last member and had all keys, before its restart */
  constructor(
    list: Pick<AgentMemberlist, 'on'>,
    store: KeyValueStore,
    copy: FirstCopy,
    wasLast: boolean,
  ) {
    this.store = store
    this.copy = copy
    this.wasLast = wasLast && store.stats().keys > 0
    // With `--kv go-example`, the store loads only as many keys from disk as fit into its size
    // limit. If it starts full, it may have skipped some.
    if (store.wire === 'go-example' && store.stats().full) this.lose('full')
    // If our store is full, a departing member may have the only copy of some keys. The store's
    // `onSourceLost` callback can miss this case, because it fires only if the store already knows
    // that the member's data differs from ours.
    list.on('event', ({ type }) => {
      if (type === 'leave' || type === 'fail') this.sourceLost()
    })
  }

  /** Why keys may be missing, or undefined if there is no sign of that. */
  get reason(): Lack | undefined {
    const { copy, loss, store } = this
    const { peers, refused } = store.stats()
    if (refused.full > this.refusals) return 'full'
    if (loss !== 'none') return loss === 'damaged' ? 'damaged' : 'full'
    if (copy.phase === 'interrupted') return 'interrupted'
    const isSurvivor = this.wasLast && peers === 0
    if (copy.state === 'complete' || isSurvivor) return undefined
    return peers === 0 ? 'alone' : 'behind'
  }

  /**
   * Like `reason`, but waits up to `exportWaitMs` if the store is only lagging behind its peers.
   * Even a healthy store is behind for a moment whenever a member joins.
   */
  async reasonAfterWaiting(signal: AbortSignal): Promise<Lack | undefined> {
    if (this.loss === 'damaged') this.check()
    const until = performance.now() + httpLimits.exportWaitMs
    const { replicated } = this.store.stats()
    while (this.reason === undefined && this.isBehind(replicated)) {
      if (performance.now() >= until || signal.aborted) return 'behind'
      await new Promise((resolve) => setTimeout(resolve, POLL_MS))
    }
    return this.reason
  }

  sourceLost(): void {
    if (this.reason === 'full') this.loss = 'full-source-gone'
  }

  damaged(): void {
    this.lose('damaged')
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer)
  }

  private lose(loss: 'damaged' | 'full'): void {
    if (this.loss !== 'full-source-gone') this.loss = loss
  }

  /**
   * Whether the store is behind its peers by more than the usual replication lag. Under a steady
   * stream of large writes, some peer is always ahead. We tolerate that if the store has room, has
   * caught up with each peer once, and still receives writes.
   */
  private isBehind(replicatedBefore: number): boolean {
    const { full: isFull, peersAhead, replicated } = this.store.stats()
    const isLag = !isFull && replicated > replicatedBefore && hasCopiedPeers(this.store)
    return peersAhead > 0 && !isLag
  }

  private check(): void {
    const { full: isFull, peers, peersAhead, refused } = this.store.stats()
    if (this.loss === 'full-source-gone' && !isFull) this.loss = 'full'
    // A full store may be missing keys even though no peer seems to be ahead. So it counts as
    // behind until it has had time to compare its keys with a peer's. The Go example's protocol has
    // no such comparison, so a full store with that protocol always counts as behind.
    const isCompared = this.store.wire === 'native' && performance.now() >= this.comparedAt
    const isBehind = peersAhead > 0 || (isFull && !isCompared)
    if (refused.full > this.refusals) {
      this.lose('full')
      this.comparedAt = performance.now() + COMPARED_MS
    } else if (peers > 0 && !isBehind && this.loss !== 'full-source-gone') this.loss = 'none'
    this.refusals = refused.full
  }
}
