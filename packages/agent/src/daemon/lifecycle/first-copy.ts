import type { KeyValueStore } from '@hearsay/kv'
import { CopyMachine, type CopyPhase, type CopyView, copyViewOf } from '@hearsay/kv/internal'
import { httpLimits } from '../../contract/limits.ts'

const POLL_MS = 20
const LATE_POLL_MS = 250

/**
 * How a starting agent treats plain reads and deletes.
 * - `awaited`: keys may be arriving, and requests wait for them.
 * - `stored`: no member has answered so far. Reads are served from the keys that were loaded from
 *   disk, but writes still wait.
 * - `incomplete`: keys may be missing, but requests do not wait.
 * - `complete`: there is no sign of missing keys.
 */
type CopyState = 'awaited' | 'stored' | 'incomplete' | 'complete'

/**
 * The reasons for which a request may have to wait.
 * - `read` and `write`: its result depends on existing keys.
 * - `absence`: it would destroy data if it took a missing key for one that does not exist. So it
 *   also waits until a running cluster has had time to find this agent.
 * - `expiry`: it has a time to live, which a wrong clock could end at once.
 */
export type RequestKind = 'read' | 'write' | 'absence' | 'expiry'

interface Search {
  readonly isJoining: boolean
  readonly isSeeking: boolean
}

/**
 * Makes requests wait while a starting agent copies the keys of the other members. `CopyMachine`
 * decides when the copy is complete. This happens only once after each start.
 */
export class FirstCopy implements Disposable {
  /**
   * The current state. It is stored instead of computed, because every request for a key reads it.
   */
  state: CopyState = 'complete'
  /** True once `state` is final. Members that appear later do not make requests wait again. */
  isSettled = true
  phase: CopyPhase = 'alone'
  private machine = new CopyMachine(0)
  /** True until other clocks have confirmed or outvoted ours, but for `firstCopyMs` at most. */
  private isClockInDoubt = false
  private awaitsSearch = false
  private readonly store: KeyValueStore
  private readonly view: CopyView
  private readonly search: Search
  private readonly waiting = new Map<() => void, RequestKind>()
  private waitsUntil = 0
  private graceUntil = 0
  private beganEmpty = true
  private timer: NodeJS.Timeout | undefined

  constructor(store: KeyValueStore, search: Search) {
    this.view = copyViewOf(store)
    this.store = store
    this.search = search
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
    this.view.setWaiting(true)
    this.waitsUntil = now + httpLimits.firstCopyMs
    this.graceUntil = now + graceMs
    this.beganEmpty = this.store.stats().keys === 0
    // An agent saves its peers beside its keys. So an agent that has keys, and no address to join,
    // has no cluster to wait for.
    this.machine = new CopyMachine(this.beganEmpty || this.search.isJoining ? searchMs : 0)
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
    return this.isSettled && !this.isClockInDoubt && this.state === 'complete'
  }

  /** The members that went away during the copy, with keys that no peer has. */
  get lostSources(): readonly string[] {
    return this.phase === 'interrupted' ? this.view.progress().lost : []
  }

  /** Gives up on the keys of a lost source. Returns whether the agent was waiting for them. */
  dismiss(member: string): boolean {
    if (this.isSettled || !this.view.dismiss(member)) return false
    this.update()
    return true
  }

  holds(kind: RequestKind): boolean {
    if (kind === 'expiry') return this.isClockInDoubt && this.expectsClocks
    if (kind === 'absence' && this.awaitsSearch) return true
    return this.state === 'awaited' || (this.state === 'stored' && kind !== 'read')
  }

  /**
   * Resolves when a request of this kind no longer has to wait. Rejects if the signal aborts first.
   */
  wait(kind: RequestKind, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted()
      this.waiting.set(resolve, kind)
      signal.addEventListener('abort', () => {
        this.waiting.delete(resolve)
        reject(signal.reason as Error)
      })
    })
  }

  readonly update = (): void => {
    clearTimeout(this.timer)
    const isLate = performance.now() >= this.waitsUntil
    if (!this.isSettled) this.followCopy(isLate)
    this.isClockInDoubt &&= !isLate && !this.view.isClockChecked(Infinity)
    this.release()
    if (this.isSettled && !this.isClockInDoubt) return
    const isHolding = this.holds('absence') || this.holds('expiry')
    this.timer = setTimeout(this.update, isHolding ? POLL_MS : LATE_POLL_MS).unref()
  };

  [Symbol.dispose](): void {
    clearTimeout(this.timer)
    this.isSettled = true
    if (this.holds('absence')) this.state = 'incomplete'
    this.awaitsSearch = false
    this.isClockInDoubt = false
    this.release()
  }

  /** Whether a peer's clock is still to be read. A running join may bring any number of peers. */
  private get expectsClocks(): boolean {
    return !this.view.isClockChecked(this.search.isJoining ? Infinity : this.store.stats().peers)
  }

  private followCopy(isLate: boolean): void {
    const now = performance.now()
    const { full, peers } = this.store.stats()
    const phase = this.machine.update(now, this.view.progress(), this.search.isJoining)
    this.phase = phase
    this.awaitsSearch = phase === 'searching' || (phase === 'joining' && !isLate)
    if (phase === 'copying' || (peers === 0 && this.search.isJoining) || this.expectsCallers) {
      const servesStored = peers === 0 && !this.beganEmpty && now >= this.graceUntil
      // Stop delaying requests once the time is up, or if the store is full and so cannot catch up.
      if (isLate || full) this.state = 'incomplete'
      else this.state = servesStored ? 'stored' : 'awaited'
    } else if (phase === 'interrupted' || (peers === 0 && this.search.isSeeking)) {
      this.state = 'incomplete'
    } else {
      this.state = 'complete'
      // An agent that is still alone after `firstCopyMs` is the cluster's first member. Members
      // that join later must not delay its requests.
      this.isSettled = phase === 'copied' || (phase === 'alone' && isLate)
      this.view.setWaiting(!this.isSettled)
    }
  }

  private release(): void {
    for (const [resolve, kind] of this.waiting) {
      if (this.holds(kind)) continue
      this.waiting.delete(resolve)
      resolve()
    }
  }
}
