import type { Clock } from '@hearsay/memberlist/internal'
import { onAbort } from '@hearsay/memberlist/internal'
import { PendingMap } from '../replica/pending-map.ts'
import type { Write } from '../replica/write.ts'

type Outcome = 'enough' | 'timeout' | 'aborted' | 'closed'

interface AckWaiter {
  readonly needed: number
  readonly holders: string[]
  readonly settle: (outcome: Outcome) => void
}

/**
 * Tracks the callers that wait for other members to acknowledge a write. Their number is limited by
 * `kvLimits.askedWrites`.
 */
export class AckWaiters {
  private readonly waiting = new PendingMap<Write, AckWaiter>()
  private readonly clock: Clock

  constructor(clock: Clock) {
    this.clock = clock
  }

  /**
   * @param isConditional whether an acknowledgement after the timeout is too late, even if it comes
   * before the timer. While this process was paused, the others may have written on the same version
   */
  wait(
    write: Write,
    needed: number,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    isConditional = false,
  ): Promise<{ outcome: Outcome; holders: readonly string[] }> {
    const holders: string[] = []
    const dueAt = isConditional ? this.clock.now() + timeoutMs : undefined
    return new Promise((resolve) => {
      const settle = (outcome: Outcome): void => {
        if (this.waiting.get(write) === undefined) return
        cancelTimeout()
        unwatch()
        this.waiting.delete(write)
        const isLate = outcome === 'enough' && dueAt !== undefined && this.clock.now() > dueAt
        resolve({ outcome: isLate ? 'timeout' : outcome, holders })
      }
      const aborted = (): void => settle('aborted')
      // The timeout is deferred by one turn: if the event loop was blocked, the acknowledgement may
      // already be waiting in a socket.
      const timedOut = (): void => this.clock.defer(() => settle('timeout'))
      const cancelTimeout = this.clock.after(timeoutMs, timedOut, true)
      const unwatch = onAbort(signal, aborted)
      this.waiting.set(write, { needed, holders, settle })
      if (signal?.aborted === true) aborted()
    })
  }

  confirmed(write: Write, member: string): void {
    const waiting = this.waiting.get(write)
    if (waiting === undefined) return
    waiting.holders.push(member)
    if (waiting.holders.length >= waiting.needed) waiting.settle('enough')
  }

  /** Ends the wait early, because no member is left to ask. */
  end(write: Write, outcome: Outcome): void {
    this.waiting.get(write)?.settle(outcome)
  }

  close(): void {
    for (const { settle } of [...this.waiting.values()]) settle('closed')
  }
}
