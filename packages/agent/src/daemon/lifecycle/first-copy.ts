import type { KeyValueStore } from '@hearsay/kv'
import { type CopyAnswer, copyOf, isCopied, type StoreCopy } from '@hearsay/kv/internal'
import { httpLimits } from '../../contract/limits.ts'

const POLL_MS = 20
const LATE_POLL_MS = 250

/**
 * The reasons for which a request may have to wait.
 * - `read` and `write`: its result depends on existing keys.
 * - `absence`: it would destroy data if it took a missing key for one that does not exist. So it
 *   also waits until a running cluster has had time to find this agent.
 * - `expiry`: it has a time to live, which a wrong clock could end at once.
 */
export type RequestKind = 'read' | 'write' | 'absence' | 'expiry'

interface Joins {
  readonly isJoining: boolean
  readonly isSeeking: boolean
}

/**
 * Decides how long requests wait while a starting agent copies the keys of the other members. The
 * store says when the copy is complete. This happens only once after each start.
 */
export class FirstCopy implements Disposable {
  /** The store's latest answer. It no longer changes once `isSettled` is true. */
  answer: CopyAnswer
  /** Whether keys may be missing, because the copy is unfinished or no member has answered. */
  isIncomplete = false
  /** True once the first copy is over. Members that appear later do not make requests wait again. */
  isSettled = true
  /** Receives each member that went away with keys that have not arrived. */
  onSourceLost: ((member: string) => void) | undefined
  private held: { [Kind in RequestKind]?: boolean } = {}
  /** True until other clocks have confirmed or outvoted ours, but for `firstCopyMs` at most. */
  private isClockInDoubt = false
  private readonly store: KeyValueStore
  private readonly copy: StoreCopy
  private readonly joins: Joins
  private readonly waiting: (() => void)[] = []
  private waitsUntil = Number.NEGATIVE_INFINITY
  private graceUntil = Number.NEGATIVE_INFINITY
  private searchMs = 0
  private beganEmpty = true
  private timer: NodeJS.Timeout | undefined

  constructor(store: KeyValueStore, joins: Joins) {
    this.store = store
    this.copy = copyOf(store)
    this.joins = joins
    this.answer = this.copy.copyAnswer()
  }

  /**
   * Starts delaying requests until the other members' keys have been copied.
   * @param graceMs how long to wait for a first peer. With an empty store, requests wait this long
   * even if the agent is not joining. With keys from disk, reads wait at most this long for a peer
   * @param searchMs how long a running cluster may need to find this agent
   */
  begin(graceMs: number, searchMs = graceMs): void {
    const now = performance.now()
    this.isSettled = false
    this.copy.setWaiting?.(true)
    this.waitsUntil = now + httpLimits.firstCopyMs
    this.graceUntil = now + graceMs
    this.beganEmpty = this.store.stats().keys === 0
    // An agent saves its peers beside its keys. So an agent that has keys, and no address to join,
    // has no cluster to wait for.
    this.searchMs = this.beganEmpty || this.joins.isJoining ? searchMs : 0
    this.isClockInDoubt = true
    this.update()
  }

  /**
   * Whether other members may be about to contact this agent. An agent that starts with an empty
   * store and no peers may be a restarted seed, to which its cluster will soon reconnect. So this
   * is true for a short time after such a start.
   */
  get expectsCallers(): boolean {
    if (this.isSettled || !this.beganEmpty) return false
    return performance.now() < this.graceUntil && this.store.stats().peers === 0
  }

  /** Whether no request will ever have to wait or be marked again. */
  get isOver(): boolean {
    return this.isSettled && !this.isClockInDoubt && !this.isIncomplete
  }

  /** The members that went away during the copy, with keys that no peer has. */
  get lostSources(): readonly string[] {
    return this.answer.lack === 'interrupted' ? this.answer.lost : []
  }

  /** Gives up on the keys of a lost source. Returns whether the agent was waiting for them. */
  dismiss(member: string): boolean {
    if (this.isSettled || this.copy.forget?.(member) !== true) return false
    this.update()
    return true
  }

  holds(kind: RequestKind): boolean {
    if (kind !== 'expiry') return this.held[kind] === true
    if (!this.isClockInDoubt) return false
    // A running join may bring any number of peers.
    const peers = this.joins.isJoining ? Infinity : this.store.stats().peers
    return this.copy.isClockChecked?.(peers) === false
  }

  /** Resolves when a request of this kind no longer has to wait. Rejects if the signal has aborted. */
  async wait(kind: RequestKind, signal: AbortSignal): Promise<void> {
    while (this.holds(kind)) {
      await new Promise<void>((resolve) => this.waiting.push(resolve))
      signal.throwIfAborted()
    }
  }

  readonly update = (): void => {
    clearTimeout(this.timer)
    const isLate = performance.now() >= this.waitsUntil
    if (!this.isSettled) this.followCopy(isLate)
    this.isClockInDoubt &&= !isLate && this.copy.isClockChecked?.(Infinity) === false
    for (const resolve of this.waiting.splice(0)) resolve()
    if (this.isSettled && !this.isClockInDoubt) return
    const isHolding = this.holds('absence') || this.holds('expiry')
    this.timer = setTimeout(this.update, isHolding ? POLL_MS : LATE_POLL_MS).unref()
  };

  [Symbol.dispose](): void {
    this.isSettled = true
    this.isIncomplete ||= this.holds('absence')
    this.held = {}
    this.isClockInDoubt = false
    this.update()
  }

  private followCopy(isLate: boolean): void {
    const { isJoining, isSeeking } = this.joins
    const answer = this.copy.copyAnswer({
      searchMs: this.searchMs,
      isJoining: isJoining && !isLate,
    })
    const { lack, peers, newlyGone = [], isFull, isSearching } = answer
    const isAlone = peers.length === 0
    const isArriving = lack === 'copying' || (isAlone && isJoining) || this.expectsCallers
    // Requests stop waiting once the time is up, or if the store is full and so cannot catch up.
    const write = isArriving && !isLate && !isFull
    const servesStored = isAlone && !this.beganEmpty && performance.now() >= this.graceUntil
    this.answer = answer
    this.held = { read: write && !servesStored, write, absence: write || isSearching }
    this.isIncomplete = isArriving || lack === 'interrupted' || (isAlone && isSeeking)
    // An agent that is still alone after `firstCopyMs` is the cluster's first member. Until then,
    // a slow join or a caller may bring more peers.
    const expectsPeers = isLate ? isJoining : isAlone
    this.isSettled = !this.isIncomplete && isCopied(answer) && !expectsPeers
    this.copy.setWaiting?.(!this.isSettled)
    for (const name of newlyGone) this.onSourceLost?.(name)
  }
}
