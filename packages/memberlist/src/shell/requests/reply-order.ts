import { type Clock, within } from '../../clock.ts'
import type { RequestResult } from '../../links/requests/types.ts'
import type { CallbackQueue } from '../events/callback-queue.ts'

/** A member is overloaded once a task has been waiting in its queue of callbacks for this long. */
const OVERLOAD_MS = 500
/** A reply does not wait if the waiting replies would then take more memory than this. */
const MAX_BYTES = 64 * 1024 * 1024
/** The memory that a waiting reply takes besides its data. */
const REPLY_BYTES = 2_048

type Settle = (result: RequestResult) => void

type Kind = 'message' | 'request'

/**
 * Keeps a peer's reply behind the messages and requests that arrived before it on the same link, and
 * that still wait in the queue of callbacks. A handler can thus send rows, and then reply "done".
 * A reply waits at most until its request's timeout.
 *
 * If we sent our request during a backlog, its reply waits for the peer's requests only until that
 * backlog is `OVERLOAD_MS` old. Otherwise, a handler that calls its caller would wait for the whole
 * backlog, and its own caller would time out.
 */
export class ReplyOrder {
  private readonly callbacks: CallbackQueue
  private readonly clock: Clock
  /** The number of each peer's newest task of each kind, or 0. */
  private readonly newest = new Map<string, Record<Kind, number>>()
  private bytes = 0

  constructor(callbacks: CallbackQueue, clock: Clock) {
    this.callbacks = callbacks
    this.clock = clock
  }

  /** Whether any reply is waiting. */
  get isWaiting(): boolean {
    return this.bytes > 0
  }

  /** Records that the newest task in the queue came from this peer. */
  queued(peer: string, kind: Kind): void {
    const { added, started } = this.callbacks
    // If no other task is waiting, all records are outdated.
    if (added - started === 1) this.newest.clear()
    const tasks = this.newest.get(peer) ?? { message: 0, request: 0 }
    tasks[kind] = added
    this.newest.set(peer, tasks)
  }

  /** Wraps the `settle` of a request that is about to be sent, so that its result waits its turn. */
  inOrder(peer: string, timeoutMs: number, settle: Settle): Settle {
    const { callbacks, clock } = this
    const { waitedMs } = callbacks
    const sentAt = clock.now()
    const forRequestsMs =
      waitedMs === undefined ? timeoutMs : Math.min(timeoutMs, OVERLOAD_MS - waitedMs)
    return (result) => {
      const bytes = REPLY_BYTES + ('data' in result ? result.data.length : 0)
      const waits = [
        this.waitFor(peer, 'message', sentAt + timeoutMs),
        this.waitFor(peer, 'request', sentAt + forRequestsMs),
      ].filter((wait) => wait !== undefined)
      if (waits.length === 0 || this.bytes + bytes > MAX_BYTES) {
        settle(result)
        return
      }
      this.bytes += bytes
      void Promise.all(waits).then(() => {
        this.bytes -= bytes
        settle(result)
      })
    }
  }

  /** Waits until the peer's calls of this kind have started. Returns undefined if there is no need. */
  private waitFor(peer: string, kind: Kind, deadline: number): Promise<void> | undefined {
    const task = this.newest.get(peer)?.[kind] ?? 0
    if (task <= this.callbacks.started) return undefined
    const leftMs = deadline - this.clock.now()
    return leftMs > 0 ? within(this.clock, leftMs, this.callbacks.after(task)) : undefined
  }
}
