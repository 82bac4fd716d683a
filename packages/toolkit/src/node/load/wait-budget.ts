import { onAbort } from '@hearsay/memberlist/internal'
import { HearsayError } from '../../common/errors.ts'
import type { CancelTimer, Clock } from '../../runtime/runtime.ts'
import type { Memory, Share } from './memory.ts'
import { type Slices, TaskQueue } from './slices.ts'

/**
 * The memory overhead of a pending call, excluding its data: promises, closures and a timer, both
 * ours and the caller's.
 */
const CALL_BYTES = 2_048

export interface WaitParts {
  readonly clock: Clock
  readonly memory: Memory
  readonly slices: Slices
}

/** The number and total size of the pending calls for one name, such as a handler. */
interface Account {
  readonly name: string
  calls: number
  bytes: number
}

/**
 * Limits the memory used by one feature's pending calls. The calls are grouped by a name, such as
 * that of a handler or a map. Each name has its own allowance, so a flood of calls for one name
 * cannot starve the others. When many calls time out or abort together, they are rejected in time
 * slices.
 */
export class WaitBudget {
  /** The number of calls that wait. */
  size = 0
  readonly clock: Clock
  /** The queue for callbacks that reject pending calls. */
  readonly endings: TaskQueue
  private readonly share: Share
  private readonly accounts = new Map<string, Account>()
  private bytes = 0
  /**
   * The usage record of the name that was used last. It is kept even without pending calls, so that
   * sequential calls do not add and delete a map entry each time.
   */
  private latest: Account | undefined

  constructor({ clock, memory, slices }: WaitParts) {
    this.clock = clock
    this.endings = new TaskQueue(slices)
    this.share = memory.shares.calls
  }

  /**
   * Admits a call. The caller must later call `end` on the result. Returns undefined if the call
   * must be refused.
   * @param dataBytes the memory that the call uses in addition to `CALL_BYTES`
   */
  begin(name: string, dataBytes = 0): Wait | undefined {
    const account = this.accountOf(name)
    const bytes = CALL_BYTES + dataBytes
    // Limit this feature to 75% of the memory for calls, even if each call uses a new name. `admit`
    // refuses once its second argument is as large as the free memory. With `this.bytes / 3`, that
    // happens when the feature holds three times as much as is free.
    if (!this.share.admit(bytes, Math.max(account.bytes, this.bytes / 3))) return undefined
    this.bytes += bytes
    account.calls++
    account.bytes += bytes
    this.size++
    return new Wait(this, account, bytes)
  }

  /** Frees the memory of one pending call. Only `Wait` calls this. */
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

  /** How many calls are pending for this call's name (such as a handler), including this one. */
  get callsOfName(): number {
    return this.account.calls
  }

  /**
   * Calls `giveUp` after the timeout, unless the wait has ended. A second call replaces the
   * timeout.
   */
  limit(timeoutMs: number, giveUp: () => void): void {
    this.cancelTimer?.()
    this.cancelTimer = this.waits.clock.after(timeoutMs, () => this.unlessOver(giveUp))
  }

  /**
   * Calls `giveUp` when the signal aborts, unless the wait has ended. The signal must not be
   * aborted yet.
   */
  watch(signal: AbortSignal, giveUp: () => void): void {
    this.stopWatching = onAbort(signal, () => this.unlessOver(giveUp))
  }

  /** Ends the wait and frees its memory, timer and abort listener. A second call does nothing. */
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
