import type { AckView } from '../../wire/ack.ts'
import type { Random } from '../random.ts'

/** Waits for the ack to a ping that we sent. */
export abstract class AckHandler {
  readonly sequence: number
  /** Whether the handler has ended. Acks and timers then have no effect. */
  isOver = false
  private readonly handlers: AckHandlers

  /**
   * @param sequence the sequence number of a handler that has just ended. The new handler then
   * receives any late ack for that handler's pings. Default: a random number
   */
  constructor(handlers: AckHandlers, sequence?: number) {
    this.handlers = handlers
    this.sequence = handlers.add(this, sequence)
  }

  /** Called when the ack arrives. The handler has already ended by then. */
  abstract acked(ack: AckView): void

  nacked(): void {
    // Only `Probe` asks for nacks, so the other handlers ignore them.
  }

  end(): void {
    // Remove the handler only once, since another handler may have reused its sequence number.
    if (!this.isOver) this.handlers.remove(this.sequence)
    this.isOver = true
  }
}

/**
 * The pending ack handlers, by sequence number (Go: `ackHandlers`). Every ping packet whose ack we
 * await has one: those of probes, liveness checks, crash detection and the application, among
 * others. At most `limits.relayedPings` are for indirect pings.
 *
 * Sequence numbers are random, so that only someone who can read our pings can answer them.
 * Checking an ack's source address would add nothing: a host with several addresses may reply from
 * any of them, and the source of a packet can be forged.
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

  /**
   * Passes a nack to its handler, which keeps waiting for the ack. Returns false if no handler has
   * this sequence number.
   */
  nack(sequence: number): boolean {
    const handler = this.waiting.get(sequence)
    handler?.nacked()
    return handler !== undefined
  }
}
