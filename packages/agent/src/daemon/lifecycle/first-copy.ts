import type { KeyValueStore } from '@hearsay/kv'
import { httpLimits } from '../../contract/limits.ts'

const POLL_MS = 20
const LATE_POLL_MS = 250

/**
 * - `awaited`: keys may be on their way, and requests wait for them.
 * - `stored`: no member has answered so far. Reads get the stored keys, but writes still wait.
 * - `incomplete`: keys may be missing, but requests do not wait.
 */
type CopyState = 'awaited' | 'stored' | 'incomplete' | 'complete'
type RequestKind = 'read' | 'write'

interface Search {
  readonly isJoining: boolean
  readonly isSeeking: boolean
}

/** Follows whether a starting agent has copied the keys of the others, once in its life. */
export class FirstCopy implements Disposable {
  /** A field, because every request for a key reads it. */
  state: CopyState = 'complete'
  /** The state is `complete`, and a member that appears does not change that any more. */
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

  /** @param graceMs how long an agent that sees nobody holds reads, for a member to appear */
  begin(graceMs: number): void {
    const now = performance.now()
    this.isSettled = false
    this.waitsUntil = now + httpLimits.firstCopyMs
    this.graceUntil = now + graceMs
    this.beganEmpty = this.store.stats().keys === 0
    this.update()
  }

  /** Whether this may be a restarted seed, which the others are about to find. */
  get expectsCallers(): boolean {
    if (this.isSettled || !this.beganEmpty) return false
    return performance.now() < this.graceUntil && this.store.stats().peers === 0
  }

  /** A member went away before its keys were copied. */
  sourceLost(): void {
    this.hasLostSource = true
    this.update()
  }

  holds(kind: RequestKind): boolean {
    return this.state === 'awaited' || (this.state === 'stored' && kind === 'write')
  }

  /** Resolves when such a request is no longer held. Rejects if the signal aborts first. */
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
      // A full store cannot catch up.
      if (isLate || full) this.enter('incomplete')
      else this.enter(servesStored ? 'stored' : 'awaited')
    } else if (peers === 0 && (isSeeking || this.hasLostSource)) this.enter('incomplete')
    else {
      this.enter('complete')
      // An agent that has been alone for that long is the first: newcomers must not hold it up.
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
