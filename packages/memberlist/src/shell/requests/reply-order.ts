import type { Clock } from '../../clock.ts'
import type { RequestResult } from '../../links/requests/types.ts'
import { type Place, Queue } from '../../queue.ts'
import type { CallbackQueue, Task } from '../events/callback-queue.ts'

/** A member is overloaded once a task has been waiting in its queue of callbacks for this long. */
const OVERLOAD_MS = 500
/** A reply does not wait if the waiting replies would then take more memory than this. */
const MAX_BYTES = 64 * 1024 * 1024
/** The memory that a waiting reply takes besides its data. */
const REPLY_BYTES = 2_048

/** A peer with calls in the queue of callbacks. Its messages and requests are numbered from 1. */
class Peer {
  lastCall = 0
  lastMessage = 0
  lastStarted = 0
  /** Whether a reply was settled since the last call ran. Its caller may not have continued yet. */
  hasSettled = false
  /** The waiting replies, in the order of arrival. */
  readonly replies = new Queue<Reply>()
}

/** A waiting reply. `lastCall` and `lastMessage` are those of its peer at its arrival. */
interface Reply {
  readonly lastCall: number
  readonly lastMessage: number
  readonly deadline: number
  readonly overloadAt: number
  readonly end: () => void
  passesRequests?: true
}

/**
 * Keeps a peer's reply behind its earlier messages, requests and replies, at most until the timeout.
 * A handler can thus send rows, and then reply "done".
 *
 * If we sent our request during a backlog, its reply waits for the peer's requests only until that
 * backlog is `OVERLOAD_MS` old. Otherwise, a handler that calls its caller would wait for the whole
 * backlog, and its own caller would time out. Such a reply takes the earlier replies along.
 */
export class ReplyOrder {
  private readonly callbacks: CallbackQueue
  private readonly clock: Clock
  private readonly peers = new Map<string, Peer>()
  private bytes = 0
  private isPolling = false

  constructor(callbacks: CallbackQueue, clock: Clock) {
    this.callbacks = callbacks
    this.clock = clock
  }

  /** Whether any reply is waiting. */
  get isWaiting(): boolean {
    return this.bytes > 0
  }

  /** Records that a call of this peer has been queued as that task. */
  queued(name: string, kind: 'message' | 'request', task: Task): void {
    const peer = this.peers.get(name) ?? new Peer()
    if (++peer.lastCall === 1) this.peers.set(name, peer)
    if (kind === 'message') peer.lastMessage = peer.lastCall
    task.afterRun = () => {
      if (++peer.lastStarted === peer.lastCall) this.peers.delete(name)
      release(peer)
      const { hasSettled } = peer
      peer.hasSettled = false
      return hasSettled
    }
  }

  /**
   * Wraps the `settle` of a request that is about to be sent, so that its result waits its turn. If
   * the result may have to wait, the wrapper returns a function that ends the wait.
   */
  inOrder(name: string, timeoutMs: number, settle: (result: RequestResult) => void) {
    const { callbacks, clock } = this
    const sentAt = clock.now()
    const deadline = sentAt + timeoutMs
    const overloadAt = sentAt + OVERLOAD_MS - (callbacks.waitedMs ?? -Infinity)
    return (result: RequestResult): (() => void) | undefined => {
      const peer = this.peers.get(name)
      if (peer === undefined || result.outcome === 'late') {
        settle(result)
        return undefined
      }
      const bytes = REPLY_BYTES + ('data' in result ? result.data.length : 0)
      this.bytes += bytes
      const end = (): void => {
        this.bytes -= bytes
        peer.hasSettled = true
        settle(result)
      }
      const { lastCall, lastMessage, replies } = peer
      const place = replies.push({ lastCall, lastMessage, deadline, overloadAt, end })
      if (this.bytes > MAX_BYTES) cutShort(peer, place)
      else applyLimits(peer, place, clock.now())
      // Most waits end in this turn of the event loop, and need no timer.
      if (!this.isPolling) clock.defer(this.poll)
      this.isPolling = true
      return () => cutShort(peer, place)
    }
  }

  /** Polls the waiting replies. They wait only behind a backlog, so the process is awake anyway. */
  private readonly poll = (): void => {
    const now = this.clock.now()
    for (const peer of this.peers.values())
      for (const place of peer.replies.places()) applyLimits(peer, place, now)
    this.isPolling = this.isWaiting
    if (this.isPolling) this.clock.after(1, this.poll)
  }
}

/** Settles the replies whose calls have started. */
function release({ replies, lastStarted }: Peer): void {
  for (let reply = replies.first; reply !== undefined; reply = replies.first) {
    if (lastStarted < (reply.passesRequests ? reply.lastMessage : reply.lastCall)) break
    replies.shift()?.end()
  }
}

function applyLimits(peer: Peer, place: Place<Reply>, now: number): void {
  if (now >= place.item.overloadAt) passRequests(place)
  if (now >= place.item.deadline) cutShort(peer, place)
  else release(peer)
}

/** Lets a reply pass the peer's requests, together with the earlier replies that would hold it up. */
function passRequests(last: Place<Reply>): void {
  let place: Place<Reply> | undefined = last
  for (; place !== undefined && !place.item.passesRequests; place = place.previous) {
    place.item.passesRequests = true
  }
}

/** Settles one reply at once. The earlier replies keep waiting, since their callers rely on that. */
function cutShort(peer: Peer, place: Place<Reply>): void {
  if (peer.replies.remove(place)) place.item.end()
  release(peer)
}
