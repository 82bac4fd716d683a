import type { KeyValueStore } from '@hearsay/kv'
import { hasCopiedPeers } from '@hearsay/kv/internal'
import { httpLimits } from '../../contract/limits.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import type { FirstCopy } from './first-copy.ts'
import type { Lack } from './lack.ts'

const CHECK_MS = 5_000
/** Long enough for a comparison to find a write that was refused before. They pause for up to 30 s. */
const COMPARED_MS = 45_000
const POLL_MS = 20

/**
 * Keys that the store is known to have lost. A loss lasts even if all members go away.
 * - `damaged`, `full`: it ends when the store has caught up with a member.
 * - `full-source-gone`: a member went away while the state was `full`. Those that remain may have
 *   had no room for the same keys, so it returns to `full` only when the store has room again.
 */
type Loss = 'none' | 'damaged' | 'full' | 'full-source-gone'

/** Knows why this agent may lack keys, so that its export does not replace a whole backup. */
export class Completeness implements Disposable {
  private readonly store: KeyValueStore
  private readonly copy: FirstCopy
  private readonly wasLast: boolean
  private readonly timer = setInterval(() => this.check(), CHECK_MS).unref()
  private loss: Loss = 'none'
  /** How many of the peers' writes the store had refused at the last check. */
  private refusals = 0
  /** From then on, a comparison would have found the last refused write. */
  private comparedAt = 0

  /** @param wasLast whether it was the last member and had all keys, before its restart */
  constructor(
    list: Pick<AgentMemberlist, 'on'>,
    store: KeyValueStore,
    copy: FirstCopy,
    wasLast: boolean,
  ) {
    this.store = store
    this.copy = copy
    this.wasLast = wasLast && store.stats().keys > 0
    // That store loads only the keys that fit.
    if (store.wire === 'go-example' && store.stats().full) this.lose('full')
    // The store reports a lost source only if a comparison has shown that it was ahead.
    list.on('event', ({ type }) => {
      if (type === 'leave' || type === 'fail') this.sourceLost()
    })
  }

  /** Undefined if nothing shows that keys are missing. */
  get reason(): Lack | undefined {
    const { copy, loss, store } = this
    const { peers, refused } = store.stats()
    if (refused.full > this.refusals) return 'full'
    if (store.unreadableMembers?.length) return 'unreadable'
    if (loss !== 'none') return loss === 'damaged' ? 'damaged' : 'full'
    const isSurvivor = this.wasLast && peers === 0 && !copy.hasLostSource
    if (copy.state === 'complete' || isSurvivor) return undefined
    return peers === 0 ? 'alone' : 'behind'
  }

  /** A healthy store is also behind for a moment, whenever a member joins. So this waits for it. */
  async reasonAfterWaiting(signal: AbortSignal): Promise<Lack | undefined> {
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

  /** While large values keep being written, some are always on their way. That is only lag. */
  private isBehind(replicatedBefore: number): boolean {
    const { full: isFull, peersAhead, replicated } = this.store.stats()
    const isLag = !isFull && replicated > replicatedBefore && hasCopiedPeers(this.store)
    return peersAhead > 0 && !isLag
  }

  private check(): void {
    const { full: isFull, peers, peersAhead, refused } = this.store.stats()
    if (this.loss === 'full-source-gone' && !isFull) this.loss = 'full'
    // The Go example's protocol does not compare stores.
    const isCompared = this.store.wire === 'native' && performance.now() >= this.comparedAt
    const isBehind = peersAhead > 0 || (isFull && !isCompared)
    if (refused.full > this.refusals) {
      this.lose('full')
      this.comparedAt = performance.now() + COMPARED_MS
    } else if (peers > 0 && !isBehind && this.loss !== 'full-source-gone') this.loss = 'none'
    this.refusals = refused.full
  }
}
