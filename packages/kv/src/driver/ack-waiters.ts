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

  wait(
    write: Write,
    needed: number,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<{ outcome: Outcome; holders: readonly string[] }> {
    const holders: string[] = []
    return new Promise((resolve) => {
      const settle = (outcome: Outcome): void => {
        cancelTimeout()
        unwatch()
        this.waiting.delete(write)
        resolve({ outcome, holders })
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

  close(): void {
    for (const { settle } of [...this.waiting.values()]) settle('closed')
  }
}
