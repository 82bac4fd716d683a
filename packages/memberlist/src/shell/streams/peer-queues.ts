import type { CancelTimer, Clock } from '../../clock.ts'

interface PeerQueue {
  readonly running: Set<Turn>
  readonly waiting: Set<Turn>
  /** When a stream of this peer last succeeded. */
  progressedAt: number
}

interface Turn {
  /** It starts when fewer streams than this are running. */
  readonly width: () => number
  readonly start: () => void
}

export interface QueuedStream {
  readonly queue: PeerQueue
  /** Resolves with true at its turn, or with false if the peer has stalled. */
  readonly turn: Promise<boolean>
  /** Call it exactly once, also if the turn never came. */
  end(hasSucceeded: boolean): void
}

/** Runs a few streams of each peer at a time, in order. The callers limit how many may wait. */
export class PeerQueues {
  /** The streams of all peers, whether they run or wait. */
  size = 0
  private readonly queues = new Map<string, PeerQueue>()
  private readonly clock: Clock
  private readonly stallMs: number

  /** @param stallMs how long a stream waits while none of its peer succeeds */
  constructor(clock: Clock, stallMs: number) {
    this.clock = clock
    this.stallMs = stallMs
  }

  sizeOf(peer: string): number {
    const queue = this.queues.get(peer)
    return queue === undefined ? 0 : queue.running.size + queue.waiting.size
  }

  add(peer: string, width: Turn['width']): QueuedStream {
    const { clock, queues, stallMs } = this
    const queue = queues.get(peer) ?? { running: new Set(), waiting: new Set(), progressedAt: 0 }
    let settle: (isTurn: boolean) => void
    let cancel: CancelTimer | undefined
    const turn = new Promise<boolean>((resolve) => (settle = resolve))
    const own = { width, start: () => settle(true) }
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
      advance(queue)
      if (queue.running.size === 0) queues.delete(peer)
    }
    this.size++
    queues.set(peer, queue)
    queue.waiting.add(own)
    advance(queue)
    if (queue.waiting.has(own)) cancel = clock.after(stallMs, checkProgress)
    return { queue, turn, end }
  }
}

function advance(queue: PeerQueue): void {
  for (const next of queue.waiting) {
    if (queue.running.size >= next.width()) return
    queue.waiting.delete(next)
    queue.running.add(next)
    next.start()
  }
}
