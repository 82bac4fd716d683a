import type { AckView } from '../../wire/ack.ts'
import type { Random } from '../random.ts'

/** A ping that we sent, and who waits for its ack. */
export abstract class AckHandler {
  readonly sequence: number
  /** Nobody waits any more: neither an ack nor a timer has an effect. */
  isOver = false
  private readonly handlers: AckHandlers

  /** @param sequence that of a handler which has just ended, to take over its pings */
  constructor(handlers: AckHandlers, sequence?: number) {
    this.handlers = handlers
    this.sequence = handlers.add(this, sequence)
  }

  /** Called when it is over already. */
  abstract acked(ack: AckView): void

  nacked(): void {
    // Only helpers send nacks, and only a probe asks them.
  }

  end(): void {
    // Once it is over, its sequence number may be another handler's.
    if (!this.isOver) this.handlers.remove(this.sequence)
    this.isOver = true
  }
}

/**
 * Who waits for which ack, by sequence number (Go: `ackHandlers`). Bound: one probe,
 * `limits.relayedPings`, the liveness checks, and the application's own pings.
 *
 * Sequence numbers are random, so that only somebody who can read our pings can answer them. The
 * address that an ack comes from proves nothing more: a host with several addresses may answer from any
 * of them, and a packet's source can be forged.
 */
export class AckHandlers {
  private readonly random: Random
  private readonly waiting = new Map<number, AckHandler>()

  constructor(random: Random) {
    this.random = random
  }

  add(handler: AckHandler, wanted = this.random('sequence', 2 ** 32)): number {
    let sequence = wanted
    while (this.waiting.has(sequence)) sequence = (sequence + 1) >>> 0
    this.waiting.set(sequence, handler)
    return sequence
  }

  remove(sequence: number): void {
    this.waiting.delete(sequence)
  }

  ack(ack: AckView): boolean {
    const handler = this.waiting.get(ack.sequence)
    handler?.end()
    handler?.acked(ack)
    return handler !== undefined
  }

  /** Returns false if nobody waits for it. The handler stays: the ack may still come. */
  nack(sequence: number): boolean {
    const handler = this.waiting.get(sequence)
    handler?.nacked()
    return handler !== undefined
  }
}
