import { httpLimits } from '../../../contract/limits.ts'

/**
 * Memory that is reserved for one HTTP body. Call `moved` with the size of each part that is
 * transferred.
 */
export interface Claim {
  readonly moved: (bytes: number) => void
  /**
   * Marks the request as fully received. From then on its client is exempt from the check for slow
   * clients.
   */
  readonly settle: () => void
  readonly release: () => void
}

interface Reservation {
  readonly bytes: number
  moved: number
  disconnect: (() => void) | undefined
}

interface WaitingRequest {
  readonly bytes: number
  readonly wake: () => void
}

/**
 * Shares a fixed amount of memory among request bodies and large responses. One body may use at
 * most half of the free memory, so that large bodies leave room for small ones. If a body does not
 * fit, its request waits, and we do not read the body from the socket meanwhile. While any request
 * waits, very slow clients are disconnected.
 */
export class Room {
  private readonly held = new Set<Reservation>()
  private readonly waiting = new Set<WaitingRequest>()
  private readonly checkIntervalMs: number
  private free: number
  private clock: NodeJS.Timeout | undefined

  constructor(bytes: number = httpLimits.bodyBytes, checkIntervalMs = 1_000) {
    this.free = bytes
    this.checkIntervalMs = checkIntervalMs
  }

  /**
   * Reserves memory at once. If too little is free, it returns undefined, and the caller has to
   * `wait`.
   * @param disconnect called to drop a slow client. Pass undefined if the body has already arrived
   */
  take(bytes: number, disconnect: (() => void) | undefined): Claim | undefined {
    if (bytes > this.free / 2) return undefined
    // A new client is credited with enough progress to pass its first speed check.
    const held: Reservation = { bytes, moved: httpLimits.slowestBytes, disconnect }
    this.held.add(held)
    this.free -= bytes
    return {
      moved: (more) => {
        held.moved += more
      },
      settle: () => {
        held.disconnect = undefined
      },
      release: () => {
        if (!this.held.delete(held)) return
        this.free += bytes
        if (this.waiting.size > 0) this.admitWaiting()
      },
    }
  }

  /** Waits for memory, and reserves it. Rejects if `gone` aborts first. */
  async wait(bytes: number, disconnect: () => void, gone: AbortSignal): Promise<Claim> {
    for (;;) {
      gone.throwIfAborted()
      const claim = this.take(bytes, disconnect)
      if (claim !== undefined) return claim
      await new Promise<void>((wake) => {
        const waiting = { bytes, wake }
        this.waiting.add(waiting)
        gone.addEventListener('abort', () => this.waiting.delete(waiting) && wake(), {
          once: true,
        })
        this.clock ??= setInterval(() => this.disconnectSlowClients(), this.checkIntervalMs).unref()
      })
    }
  }

  private admitWaiting(): void {
    let free = this.free
    // Admit the newest request first. A request that has waited long is more likely to come from a
    // slow client, or to be part of a flood.
    for (const waiting of [...this.waiting].reverse()) {
      // Stop at the first request that does not fit. Otherwise smaller requests behind it would
      // take the memory that it is waiting for.
      if (waiting.bytes > free / 2) return
      free -= waiting.bytes
      this.waiting.delete(waiting)
      waiting.wake()
    }
  }

  private disconnectSlowClients(): void {
    if (this.waiting.size === 0) {
      clearInterval(this.clock)
      this.clock = undefined
    }
    for (const held of this.held) {
      const isSlow = held.moved < httpLimits.slowestBytes
      held.moved = 0
      if (isSlow && this.waiting.size > 0) held.disconnect?.()
    }
  }
}
