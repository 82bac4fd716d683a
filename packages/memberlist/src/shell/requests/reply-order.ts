import type { RequestResult } from '../../links/requests/types.ts'
import type { CallbackQueue } from '../events/callback-queue.ts'

/** A member is overloaded while a task has been waiting in its queue of callbacks for this long. */
const OVERLOAD_MS = 500

type Settle = (result: RequestResult) => void

/** A reply that has to wait counts as the kind of call that it waits for. */
type Kind = 'message' | 'request'

/**
 * Keeps a peer's reply behind the messages and requests that arrived before it on the same link, and
 * that still wait in the queue of callbacks. A handler can thus send rows, and then reply "done".
 *
 * If we were already overloaded when we sent our request, its reply waits only for messages.
 * Otherwise, a handler that calls another member would wait for the whole backlog a second time.
 */
export class ReplyOrder {
  private readonly callbacks: CallbackQueue
  /** The number of each peer's newest task of each kind, or 0. */
  private readonly newest = new Map<string, Record<Kind, number>>()

  constructor(callbacks: CallbackQueue) {
    this.callbacks = callbacks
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
  inOrder(peer: string, settle: Settle): Settle {
    const isOverloaded = this.callbacks.waitedMs >= OVERLOAD_MS
    return (result) => {
      // A timeout is our own decision, so it has no place in the order of the link.
      if (result.outcome === 'late') settle(result)
      else if (this.isWaiting(peer, 'message')) this.delay(peer, 'message', settle, result)
      else if (isOverloaded || !this.isWaiting(peer, 'request')) settle(result)
      else this.delay(peer, 'request', settle, result)
    }
  }

  private isWaiting(peer: string, kind: Kind): boolean {
    return (this.newest.get(peer)?.[kind] ?? 0) > this.callbacks.started
  }

  private delay(peer: string, kind: Kind, settle: Settle, result: RequestResult): void {
    const task = (): boolean => {
      settle(result)
      return true
    }
    this.callbacks.add(task, 'data' in result ? result.data.length : 0)
    this.queued(peer, kind)
  }
}
