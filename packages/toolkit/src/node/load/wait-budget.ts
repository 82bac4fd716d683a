import { HearsayError } from '../../common/errors.ts'
import { onAbort } from '../../common/shared-signal.ts'
import type { CancelTimer, Clock } from '../../runtime/runtime.ts'
import type { Memory, Share } from './memory.ts'
import { type Slices, TaskQueue } from './slices.ts'

/** What a waiting call takes beside its data: its promises, closures and timer, and the caller's. */
const CALL_BYTES = 2_048

export interface WaitParts {
  readonly clock: Clock
  readonly memory: Memory
  readonly slices: Slices
}

/** What the calls of one name hold. */
interface Account {
  readonly name: string
  calls: number
  bytes: number
}

/**
 * The waiting calls of one feature. Each is admitted by the memory budget, where a busy name uses up
 * only its own allowance. Calls that give up together are ended in slices.
 */
export class WaitBudget {
  /** The number of calls that wait. */
  size = 0
  readonly clock: Clock
  /** Runs what rejects a call. */
  readonly endings: TaskQueue
  private readonly share: Share
  private readonly accounts = new Map<string, Account>()
  private bytes = 0
  /** It stays without calls, so that one call after another does not change the map. */
  private latest: Account | undefined

  constructor({ clock, memory, slices }: WaitParts) {
    this.clock = clock
    this.endings = new TaskQueue(slices)
    this.share = memory.shares.calls
  }

  /**
   * Admits a call, which has to `end` its wait. Returns undefined if the call must be refused.
   * @param dataBytes what the call keeps beyond `CALL_BYTES`
   */
  begin(name: string, dataBytes = 0): Wait | undefined {
    const account = this.accountOf(name)
    const bytes = CALL_BYTES + dataBytes
    // A feature with ever new names gets three quarters of the share, and leaves the rest to others.
    if (!this.share.admit(bytes, Math.max(account.bytes, this.bytes / 3))) return undefined
    this.bytes += bytes
    account.calls++
    account.bytes += bytes
    this.size++
    return new Wait(this, account, bytes)
  }

  /** Only `Wait` calls this. */
  release(account: Account, bytes: number): void {
    this.size--
    this.bytes -= bytes
    this.share.release(bytes)
    account.bytes -= bytes
    if (--account.calls === 0 && account !== this.latest) this.accounts.delete(account.name)
  }

  private accountOf(name: string): Account {
    const { accounts, latest } = this
    if (latest?.name === name) return latest
    if (latest?.calls === 0) accounts.delete(latest.name)
    this.latest = accounts.get(name) ?? { name, calls: 0, bytes: 0 }
    if (this.latest.calls === 0) accounts.set(name, this.latest)
    return this.latest
  }
}

/** One waiting call. */
export class Wait {
  isOver = false
  private readonly waits: WaitBudget
  private readonly account: Account
  private readonly bytes: number
  private cancelTimer: CancelTimer | undefined
  private stopWatching: (() => void) | undefined

  constructor(waits: WaitBudget, account: Account, bytes: number) {
    this.waits = waits
    this.account = account
    this.bytes = bytes
  }

  /** The number of calls that wait for the same name, this one included. */
  get callsOfName(): number {
    return this.account.calls
  }

  /** Calls `giveUp` after the timeout, unless the wait has ended. It replaces an earlier timeout. */
  limit(timeoutMs: number, giveUp: () => void): void {
    this.cancelTimer?.()
    this.cancelTimer = this.waits.clock.after(timeoutMs, () => this.unlessOver(giveUp))
  }

  /** Calls `giveUp` when the signal aborts, unless the wait has ended. It must not be aborted yet. */
  watch(signal: AbortSignal, giveUp: () => void): void {
    this.stopWatching = onAbort(signal, () => this.unlessOver(giveUp))
  }

  /** Frees its memory, timer and listener. A second call does nothing. */
  end(): void {
    if (this.isOver) return
    this.isOver = true
    this.cancelTimer?.()
    this.stopWatching?.()
    this.waits.release(this.account, this.bytes)
  }

  private unlessOver(task: () => void): void {
    this.waits.endings.run(() => {
      if (!this.isOver) task()
    })
  }
}

/** The error for a call that `WaitBudget` has not admitted. */
export function tooManyCalls(what: string): HearsayError {
  const text = `Too many calls wait for ${what} already. Nothing ran.`
  return new HearsayError('ERR_OVERLOAD', text, undefined, false)
}
