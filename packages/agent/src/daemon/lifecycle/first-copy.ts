import type { KeyValueStore } from '@hearsay/kv'
import { httpLimits } from '../../contract/limits.ts'

const POLL_MS = 20
const LATE_POLL_MS = 250

/**
 * The progress of a starting agent in copying the other members' keys.
 * - `awaited`: keys may be arriving, and requests wait for them.
 * - `stored`: no member has answered so far. Reads are served from the keys that were loaded from
 *   disk, but writes still wait.
 * - `incomplete`: keys may be missing, but requests do not wait.
 * - `complete`: there is no sign of missing keys.
 *
 * Only requests that depend on existing keys wait. Unconditional puts and imports do not.
 */
type CopyState = 'awaited' | 'stored' | 'incomplete' | 'complete'
type RequestKind = 'read' | 'write'

interface Search {
  readonly isJoining: boolean
  readonly isSeeking: boolean
}

/**
 * Tracks whether a starting agent has copied the keys of the other members, and makes requests wait
 * for that. This happens only once after each start.
 */
export class FirstCopy implements Disposable {
  /**
   * The current state. It is stored instead of computed, because every request for a key reads it.
   */
  state: CopyState = 'complete'
  /** True once `state` is final. Members that appear later do not make requests wait again. */
  isSettled = true
  hasLostSource = false
  private readonly store: Pick<KeyValueStore, 'stats'>
  private readonly search: Search
  private readonly waiting = new Map<() => void, RequestKind>()
  private waitsUntil = 0
  private graceUntil = 0
  private beganEmpty = true
  private timer: NodeJS.Timeout | undefined

  constructor(store: Pick<KeyValueStore, 'stats'>, search: Search) {
    this.store = store
    this.search = search
  }

  /**
   * Starts delaying requests until the other members' keys have been copied.
   * @param graceMs how long to wait for a first peer. With an empty store, requests wait this long
   * even if the agent is not joining. With keys from disk, reads wait at most this long for a peer
   */
  begin(graceMs: number): void {
    const now = performance.now()
    this.isSettled = false
    this.waitsUntil = now + httpLimits.firstCopyMs
    this.graceUntil = now + graceMs
    this.beganEmpty = this.store.stats().keys === 0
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

  /** Records that a member went away before its keys were copied. */
  sourceLost(): void {
    this.hasLostSource = true
    this.update()
  }

  holds(kind: RequestKind): boolean {
    return this.state === 'awaited' || (this.state === 'stored' && kind === 'write')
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
    if (this.isSettled) return
    clearTimeout(this.timer)
    const { full, peers, peersAhead } = this.store.stats()
    const { isJoining, isSeeking } = this.search
    const isLate = performance.now() >= this.waitsUntil
    if (peersAhead > 0 || (peers === 0 && (isJoining || this.expectsCallers))) {
      const servesStored = peers === 0 && !this.beganEmpty && performance.now() >= this.graceUntil
      // Stop delaying requests once the time is up, or if the store is full and so cannot catch up.
      if (isLate || full) this.enter('incomplete')
      else this.enter(servesStored ? 'stored' : 'awaited')
    } else if (peers === 0 && (isSeeking || this.hasLostSource)) this.enter('incomplete')
    else {
      this.enter('complete')
      // The state is final once the agent has caught up with a peer. It is also final if
      // `firstCopyMs` has passed, and the agent neither has a peer nor is looking for one. The
      // agent is then the cluster's first member, and members that join later must not delay its
      // requests.
      this.isSettled = peers > 0 || isLate
    }
    if (this.isSettled) return
    this.timer = setTimeout(this.update, this.holds('write') ? POLL_MS : LATE_POLL_MS).unref()
  };

  [Symbol.dispose](): void {
    clearTimeout(this.timer)
    this.isSettled = true
    if (this.holds('write')) this.enter('incomplete')
  }

  private enter(state: CopyState): void {
    this.state = state
    if (state === 'awaited') return
    for (const [resolve, kind] of this.waiting) {
      if (this.holds(kind)) continue
      this.waiting.delete(resolve)
      resolve()
    }
  }
}
