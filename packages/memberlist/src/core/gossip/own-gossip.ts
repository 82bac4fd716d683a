import type { BroadcastOutcome } from './queue.ts'

type Waiter = () => void

/**
 * Reports when a change of our metadata has gone out. Normally that is when gossip has sent it the
 * full number of times. A newer change or a refutation can replace the queued message first. The
 * change then counts as gone out once either message has been sent, so that a steady series of
 * changes still lets each one finish.
 */
export class OwnGossip {
  /** The callback for the alive message that is queued now. */
  private latest: Waiter | undefined
  /** The callbacks for the changes that were replaced before they were ever sent. */
  private readonly unsent = new Set<Waiter>()
  /** Whether a direct round has gone out since the change that `latest` waits for. */
  private isSentDirectly = false

  /**
   * Waits for the alive message that was just queued.
   * @returns a function that ends the wait
   */
  wait(finished: Waiter): () => void {
    this.latest = finished
    this.isSentDirectly = false
    return () => {
      if (this.latest === finished) this.latest = undefined
      this.unsent.delete(finished)
    }
  }

  /** Called when an alive message of ours leaves the gossip queue. */
  readonly dequeued = (outcome: BroadcastOutcome, transmits: number): void => {
    if (outcome !== 'replaced' || transmits > 0 || this.isSentDirectly) this.finishAll()
    else if (this.latest !== undefined) this.unsent.add(this.latest)
    this.latest = undefined
  }

  sentDirectly(): void {
    this.isSentDirectly = true
    this.finishUnsent()
  }

  finishAll(): void {
    this.finishUnsent()
    this.latest?.()
    this.latest = undefined
  }

  private finishUnsent(): void {
    for (const finished of this.unsent) finished()
    this.unsent.clear()
  }
}
