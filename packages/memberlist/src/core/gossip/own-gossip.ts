import type { BroadcastOutcome } from './queue.ts'

/** The part of `Core` that `OwnGossip` needs. */
interface Cluster {
  readonly transmitLimit: number
  readonly hasLivePeers: boolean
  readonly leaving: boolean
}

interface Waiter {
  /** The value of `OwnGossip.transmits` when the change was queued. */
  readonly since: number
  readonly finished: () => void
}

/**
 * Reports when a change of our metadata has been gossiped. A newer alive message of ours replaces
 * the queued one, as after another change or a refutation. The transmissions of the newer message
 * then count for the older change too, so a steady series of changes still lets each one finish.
 */
export class OwnGossip {
  private readonly core: Cluster
  /** The changes that are still being gossiped, oldest first. */
  private readonly waiters = new Set<Waiter>()
  /** The transmissions of all our alive messages that have left the gossip queue. */
  private transmits = 0

  constructor(core: Cluster) {
    this.core = core
  }

  /**
   * Waits for the alive message that was just queued.
   * @returns a function that ends the wait
   */
  wait(finished: () => void): () => void {
    const waiter = { since: this.transmits, finished }
    this.waiters.add(waiter)
    return () => void this.waiters.delete(waiter)
  }

  /** Called when an alive message of ours leaves the gossip queue. */
  readonly dequeued = (outcome: BroadcastOutcome, transmits: number): void => {
    const { transmitLimit, hasLivePeers, leaving } = this.core
    this.transmits += transmits
    const goesOn = outcome === 'replaced' && hasLivePeers && !leaving
    for (const waiter of this.waiters) {
      if (goesOn && this.transmits - waiter.since < transmitLimit) return
      this.waiters.delete(waiter)
      waiter.finished()
    }
  }
}
