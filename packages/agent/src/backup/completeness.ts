import type { KeyValueStore } from '@hearsay/kv'
import { hasCopiedPeers } from '@hearsay/kv/internal'
import type { FirstCopy } from '../agent/lifecycle/first-copy.ts'
import type { AgentMemberlist } from '../agent/network/memberlist-port.ts'
import { httpLimits } from '../http/limits.ts'

const CHECK_MS = 5_000
/** Long enough for a comparison to find a write that was refused before. They pause for up to 30 s. */
const COMPARED_MS = 45_000
const POLL_MS = 20
const full = 'its store had no room for some keys'
const behind = 'it has not caught up with the other members'

/** Knows why this agent may lack keys, so that its export does not replace a whole backup. */
export class Completeness implements Disposable {
  private readonly store: KeyValueStore
  private readonly copy: FirstCopy
  private readonly wasLast: boolean
  private readonly timer = setInterval(() => this.check(), CHECK_MS).unref()
  /** It lasts until the store has caught up with a member, even if all members go away. */
  private loss: string | undefined
  private refusals = 0
  private comparedAt = 0
  private isSourceGone = false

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
    if (store.wire === 'go-example' && store.stats().full) this.loss = full
    // The store reports a lost source only if a comparison has shown that it was ahead.
    list.on('event', ({ type }) => {
      if (type === 'leave' || type === 'fail') this.sourceLost()
    })
  }

  /** Undefined if nothing shows that keys are missing. */
  get reason(): string | undefined {
    const { copy, store } = this
    const { peers, refused } = store.stats()
    if (refused.full > this.refusals) return full
    if (store.unreadableMembers?.length) return 'it cannot read the keys of some members'
    const isSurvivor = this.wasLast && peers === 0 && !copy.hasLostSource
    return this.loss ?? (copy.state === 'complete' || isSurvivor ? undefined : behind)
  }

  /** A healthy store is also behind for a moment, whenever a member joins. So this waits for it. */
  async reasonAfterWaiting(signal: AbortSignal): Promise<string | undefined> {
    const until = performance.now() + httpLimits.exportWaitMs
    const { replicated } = this.store.stats()
    while (this.reason === undefined && this.isBehind(replicated)) {
      if (performance.now() >= until || signal.aborted) return behind
      await new Promise((resolve) => setTimeout(resolve, POLL_MS))
    }
    return this.reason
  }

  /** The members that remain may have had no room for the same keys. */
  sourceLost(): void {
    this.isSourceGone ||= this.reason === full
  }

  damaged(): void {
    this.loss = 'its files were damaged'
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer)
  }

  /** While large values keep being written, some are always on their way. That is only lag. */
  private isBehind(replicatedBefore: number): boolean {
    const { full: isFull, peersAhead, replicated } = this.store.stats()
    const isLag = !isFull && replicated > replicatedBefore && hasCopiedPeers(this.store)
    return peersAhead > 0 && !isLag
  }

  private check(): void {
    const { full: isFull, peers, peersAhead, refused } = this.store.stats()
    this.isSourceGone &&= isFull
    // The Go example's protocol does not compare stores.
    const isCompared = this.store.wire === 'native' && performance.now() >= this.comparedAt
    const isBehind = peersAhead > 0 || (isFull && !isCompared)
    if (refused.full > this.refusals) {
      this.loss = full
      this.comparedAt = performance.now() + COMPARED_MS
    } else if (peers > 0 && !isBehind && !this.isSourceGone) this.loss = undefined
    this.refusals = refused.full
  }
}
