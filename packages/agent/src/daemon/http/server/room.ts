import { httpLimits } from '../../../contract/limits.ts'

export interface Claim {
  readonly moved: (bytes: number) => void
  /** The request is complete: the client waits for us now, and its speed does not matter. */
  readonly settle: () => void
  readonly release: () => void
}

interface Held {
  readonly bytes: number
  moved: number
  giveWay: (() => void) | undefined
}

interface Waiting {
  readonly bytes: number
  readonly enter: () => void
}

/**
 * Memory for the bodies of all requests and for large answers. One body may take at most half of
 * what is free, so there is always room for small ones. If there is no room, the request waits and
 * its bytes stay in the network. As soon as somebody waits, very slow clients are disconnected.
 */
export class Room {
  private readonly held = new Set<Held>()
  private readonly waiting = new Set<Waiting>()
  private readonly checkIntervalMs: number
  private free: number
  private clock: NodeJS.Timeout | undefined

  constructor(bytes: number = httpLimits.bodyBytes, checkIntervalMs = 1_000) {
    this.free = bytes
    this.checkIntervalMs = checkIntervalMs
  }

  /**
   * Reserves memory at once. Undefined: there is none now, and the caller has to `wait`.
   * @param giveWay disconnects a slow client; undefined if its request is complete
   */
  take(bytes: number, giveWay: (() => void) | undefined): Claim | undefined {
    if (bytes > this.free / 2) return undefined
    // A client that starts between two checks has until the second one.
    const held: Held = { bytes, moved: httpLimits.slowestBytes, giveWay }
    this.held.add(held)
    this.free -= bytes
    return {
      moved: (more) => {
        held.moved += more
      },
      settle: () => {
        held.giveWay = undefined
      },
      release: () => {
        if (!this.held.delete(held)) return
        this.free += bytes
        if (this.waiting.size > 0) this.letIn()
      },
    }
  }

  /** @param gone when it aborts, the promise rejects */
  async wait(bytes: number, giveWay: () => void, gone: AbortSignal): Promise<Claim> {
    for (;;) {
      gone.throwIfAborted()
      const claim = this.take(bytes, giveWay)
      if (claim !== undefined) return claim
      await new Promise<void>((enter) => {
        const waiting = { bytes, enter }
        this.waiting.add(waiting)
        gone.addEventListener('abort', () => this.waiting.delete(waiting) && enter(), {
          once: true,
        })
        this.clock ??= setInterval(() => this.hurry(), this.checkIntervalMs).unref()
      })
    }
  }

  private letIn(): void {
    let free = this.free
    // The newest first: one that has waited for long is slow, or one of very many.
    for (const waiting of [...this.waiting].reverse()) {
      // It is next. Otherwise small requests would always get ahead of it.
      if (waiting.bytes > free / 2) return
      free -= waiting.bytes
      this.waiting.delete(waiting)
      waiting.enter()
    }
  }

  private hurry(): void {
    if (this.waiting.size === 0) {
      clearInterval(this.clock)
      this.clock = undefined
    }
    for (const held of this.held) {
      const isSlow = held.moved < httpLimits.slowestBytes
      held.moved = 0
      if (isSlow && this.waiting.size > 0) held.giveWay?.()
    }
  }
}
