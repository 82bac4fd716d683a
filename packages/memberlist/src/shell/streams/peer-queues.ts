import type { CancelTimer, Clock } from '../../clock.ts'

interface PeerQueue {
  readonly running: Set<Turn>
  readonly waiting: Set<Turn>
  /** When a stream of this peer last succeeded. */
  progressedAt: number
}

interface Turn {
  /** Returns the concurrency limit. The stream starts when fewer streams than this are running. */
  readonly width: (running: Iterable<Turn>) => number
  /** The size of the stream's message, if the limit depends on it. */
  readonly bytes: number
  startedAt: number
  readonly start: () => void
}

export interface QueuedStream {
  /** Resolves with true when the stream may start, or with false if the peer has stalled. */
  readonly turn: Promise<boolean>
  /**
   * Frees the stream's slot in the queue. Call it exactly once, even if the stream never started.
   */
  end(hasSucceeded: boolean): void
}

/**
 * Keeps a queue of streams for each peer. The streams start in order, and only a limited number run
 * at a time. Callers must limit the length of the queues.
 */
export class PeerQueues {
  /** The number of running and waiting streams, for all peers together. */
  size = 0
  private readonly queues = new Map<string, PeerQueue>()
  private readonly clock: Clock
  private readonly stallMs: number

  /**
   * @param stallMs a queued stream stops waiting if no stream of that peer succeeds for this long
   */
  constructor(clock: Clock, stallMs: number) {
    this.clock = clock
    this.stallMs = stallMs
  }

  sizeOf(peer: string): number {
    const queue = this.queues.get(peer)
    return queue === undefined ? 0 : queue.running.size + queue.waiting.size
  }

  add(peer: string, width: Turn['width'], bytes = 0): QueuedStream {
    const { clock, queues, stallMs } = this
    const queue = queues.get(peer) ?? {
      running: new Set(),
      waiting: new Set(),
      progressedAt: Number.NEGATIVE_INFINITY,
    }
    let cancel: CancelTimer | undefined
    const { promise: turn, resolve: settle } = Promise.withResolvers<boolean>()
    const own = { width, bytes, startedAt: 0, start: () => settle(true) }
    const checkProgress = (): void => {
      const leftMs = queue.progressedAt + stallMs - clock.now()
      if (leftMs > 0) cancel = clock.after(leftMs, checkProgress)
      else settle(false)
    }
    const end = (hasSucceeded: boolean): void => {
      cancel?.()
      this.size--
      if (hasSucceeded) queue.progressedAt = clock.now()
      if (!queue.running.delete(own)) queue.waiting.delete(own)
      advance(queue, clock.now())
      if (queue.running.size === 0) queues.delete(peer)
    }
    this.size++
    queues.set(peer, queue)
    queue.waiting.add(own)
    advance(queue, clock.now())
    if (queue.waiting.has(own)) cancel = clock.after(stallMs, checkProgress)
    return { turn, end }
  }
}

function advance(queue: PeerQueue, now: number): void {
  for (const next of queue.waiting) {
    if (queue.running.size >= next.width(queue.running)) return
    queue.waiting.delete(next)
    queue.running.add(next)
    next.startedAt = now
    next.start()
  }
}
