import type { Host, NetworkWorld } from './host.ts'

/** The requester gets exactly one of these two calls, unless its process exits first. */
export interface ExchangeCallbacks<Answer> {
  readonly answered: (answer: Answer) => void
  readonly failed: () => void
}

/**
 * Simulates a request on its own TCP connection, with at most one reply and an overall deadline:
 *
 *   SYN ──▶ ◀── SYN-ACK   request ──▶ `serve` ◀── answer
 *
 * Lost segments are retransmitted, as in TCP, so packet loss appears as a delay or a timeout.
 */
export class Exchange<Answer> {
  private readonly world: NetworkWorld
  private readonly from: Host
  private readonly to: Host
  private readonly deadline: number
  private readonly callbacks: ExchangeCallbacks<Answer>
  private isOver = false

  constructor(
    world: NetworkWorld,
    from: Host,
    to: Host,
    timeoutMs: number,
    callbacks: ExchangeCallbacks<Answer>,
  ) {
    this.world = world
    this.from = from
    this.to = to
    this.deadline = world.now + timeoutMs
    this.callbacks = callbacks
    world.after(timeoutMs, () => this.fail())
  }

  /**
   * Sends the request.
   * @param serve runs at the other end, and returns the reply, or undefined for none. It may hold a
   * large request in memory, so we do not store it in this object, which lives until the deadline.
   */
  ask(serve: () => Answer | undefined): void {
    const { world, to, deadline } = this
    const fate = world.network.streamFate()
    const wayMs = this.wayMs(deadline - world.now)
    if (fate === 'hangs' || world.now + wayMs >= deadline) return
    world.after(wayMs, () => to.whenAwake(() => this.serve(serve, fate === 'breaks')))
  }

  /**
   * The time until the request arrives: the TCP handshake's round trip, plus one way for the
   * request.
   */
  private wayMs(timeoutMs: number): number {
    const { network, now } = this.world
    const [from, to] = [this.from.index, this.to.index]
    const syn = network.legMs(from, to, now, timeoutMs, true)
    if (syn > timeoutMs) return syn
    const back = network.legMs(to, from, now + syn, timeoutMs, true)
    if (back > timeoutMs) return back
    return syn + back + network.legMs(from, to, now + syn + back, timeoutMs, false)
  }

  private serve(serve: () => Answer | undefined, breaks: boolean): void {
    const { world, from, to, deadline } = this
    if (this.isOver || world.now > deadline) return
    const answer = serve()
    if (breaks) {
      world.after(0, () => this.fail())
      return
    }
    const leftMs = deadline - world.now
    const backMs = world.network.legMs(to.index, from.index, world.now, leftMs, false)
    if (answer === undefined || backMs > leftMs) return
    world.after(backMs, () => from.whenAwake(() => this.answer(answer)))
  }

  private answer(answer: Answer): void {
    if (this.isOver || this.world.now > this.deadline) return
    this.isOver = true
    this.callbacks.answered(answer)
  }

  private fail(): void {
    if (this.isOver) return
    this.isOver = true
    this.from.whenAwake(() => this.callbacks.failed())
  }
}
