import type { CancelTimer, Clock } from '../../clock.ts'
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

/** A reply's wait for one task. */
interface Wait {
  readonly deadline: number
  /** Undefined once the wait has ended. */
  done: (() => void) | undefined
  cancelTimer: CancelTimer | undefined
}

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
  /** The waits that began in this turn of the event loop. Most end in it too, and need no timer. */
  private readonly untimed: Wait[] = []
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
    let tasks = this.newest.get(peer)
    if (tasks === undefined) {
      // If no other task is waiting, all records are outdated.
      if (added - started === 1) this.newest.clear()
      tasks = { message: 0, request: 0 }
      this.newest.set(peer, tasks)
    }
    tasks[kind] = added
  }

  /** Wraps the `settle` of a request that is about to be sent, so that its result waits its turn. */
  inOrder(peer: string, timeoutMs: number, settle: Settle): Settle {
    const { callbacks, clock } = this
    const { waitedMs } = callbacks
    const sentAt = clock.now()
    const forRequestsMs =
      waitedMs === undefined ? timeoutMs : Math.min(timeoutMs, OVERLOAD_MS - waitedMs)
    return (result) => {
      const tasks = this.newest.get(peer)
      const isNext =
        tasks === undefined || Math.max(tasks.message, tasks.request) <= callbacks.started
      const bytes = REPLY_BYTES + ('data' in result ? result.data.length : 0)
      if (isNext || this.bytes + bytes > MAX_BYTES) {
        settle(result)
        return
      }
      this.bytes += bytes
      let waits = 2
      const done = (): void => {
        if (--waits > 0) return
        this.bytes -= bytes
        settle(result)
      }
      this.waitFor(tasks.message, sentAt + timeoutMs, done)
      this.waitFor(tasks.request, sentAt + forRequestsMs, done)
    }
  }

  /** Calls `done` once, when the task has started or the deadline has passed. */
  private waitFor(task: number, deadline: number, done: () => void): void {
    if (task <= this.callbacks.started || deadline <= this.clock.now()) {
      done()
      return
    }
    const wait: Wait = { deadline, done, cancelTimer: undefined }
    this.callbacks.after(task, () => end(wait))
    if (this.untimed.push(wait) === 1) this.clock.defer(this.setTimers)
  }

  private readonly setTimers = (): void => {
    for (const wait of this.untimed.splice(0)) {
      if (wait.done === undefined) continue
      const leftMs = wait.deadline - this.clock.now()
      if (leftMs > 0) wait.cancelTimer = this.clock.after(leftMs, () => end(wait))
      else end(wait)
    }
  }
}

function end(wait: Wait): void {
  const { done, cancelTimer } = wait
  wait.done = undefined
  cancelTimer?.()
  done?.()
}
