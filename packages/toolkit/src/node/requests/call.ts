import { LONGEST_TIMEOUT_MS, onAbort } from '@hearsay/memberlist/internal'
import type { OutgoingContent, OutgoingRequest, RequestResult } from '@hearsay/memberlist/links'
import { decodeOne } from '../../codec/values.ts'
import { fitsName } from '../../common/checks.ts'
import { HearsayError } from '../../common/errors.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { WaitBudget } from '../load/wait-budget.ts'
import { abortedError, requestError, unsent } from './request-errors.ts'
import { NO_HANDLER } from './responses.ts'

export interface AskOptions {
  /** How long to wait for the reply. Default 5,000. */
  readonly timeoutMs?: number | undefined
  /** When this signal aborts, the call rejects with ERR_ABORTED. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Chooses the member for a request. `pick` is called again if that member is gone or no longer owns
 * the key.
 */
export interface Route {
  pick(): string | undefined
  /**
   * True if this process has found peers, but has not finished joining. `pick` may then find no
   * member only because we do not know all peers and their handlers yet.
   */
  isIncomplete?(): boolean
  /** The key that the member must own. */
  readonly key: string | undefined
}

export interface CallHost {
  readonly clock: Clock
  readonly waits: Pick<WaitBudget, 'endings'>
  /**
   * Sends the request, and returns a cancel function. Cancelling returns true if the request had
   * not been sent yet.
   */
  dispatch(member: string, request: OutgoingRequest): () => boolean
}

/**
 * The delay before a request is routed again. Members may disagree about a key's owner for about
 * this long.
 */
const RETRY_MS = 50
/**
 * The outcomes after which we choose a member again and retry the request. `no-handler` is among
 * them because the member was chosen for having the handler. It must have removed the handler or
 * restarted, and our view of the cluster will soon show that.
 */
const MISROUTED: readonly RequestResult['outcome'][] = ['not-owner', 'no-handler', 'unsent']

/**
 * One outgoing request and the promise of its result. It is retried at another member only if no
 * handler has run.
 */
export class Call implements OutgoingRequest {
  readonly handler: string
  readonly key: string | undefined
  readonly headers: string | undefined
  readonly form: number
  readonly data: OutgoingContent['data']
  timeoutMs: number
  headroom = 1
  isTransfer = false
  /** Called once, before the promise settles. */
  ended: (() => void) | undefined
  private readonly host: CallHost
  private readonly to: string | Route
  private readonly signal: AbortSignal | undefined
  private readonly deadline: number
  private member = ''
  private wasUnsent = false
  private resolve: (value: unknown) => void = ignore
  private cancel: (() => boolean) | undefined
  private stopWatching: (() => void) | undefined

  constructor(
    host: CallHost,
    to: string | Route,
    handler: string,
    content: OutgoingContent,
    options: AskOptions | undefined,
    headers?: string,
  ) {
    const key = typeof to === 'string' ? undefined : to.key
    this.host = host
    this.to = to
    this.handler = handler
    // The key is sent so that the receiver can verify that it owns the key. A key that is too long
    // for the wire is still used to choose the member, but is not sent, and that check is skipped.
    this.key = key !== undefined && fitsName(key) ? key : undefined
    this.headers = headers
    this.form = content.form
    this.data = content.data
    this.timeoutMs = Math.min(options?.timeoutMs ?? 5_000, LONGEST_TIMEOUT_MS)
    this.signal = options?.signal
    this.deadline = typeof to === 'string' ? 0 : host.clock.now() + this.timeoutMs
  }

  start(headroom: number): Promise<unknown> {
    this.headroom = headroom
    const promise = new Promise((resolve) => (this.resolve = resolve))
    this.attempt()
    return promise
  }

  settle(result: RequestResult): void {
    this.stopWatching?.()
    if (result.outcome === 'value') {
      this.ended?.()
      this.resolve(decodeOne(result))
    } else if (result.outcome === 'not-owner' && typeof this.to === 'string') {
      // A request to a named member has no key, so only a leaving member gives this answer.
      this.fail(() => requestError(this.what, { outcome: 'unsent' }))
    } else if (!this.retries(result)) this.fail(() => requestError(this.what, result))
  }

  private get what(): string {
    return `"${this.handler}" at ${this.member}`
  }

  private attempt(): void {
    const { to, handler, signal } = this
    try {
      const member = typeof to === 'string' ? to : to.pick()
      if (member === undefined && this.waitsForMembers()) return
      if (member === undefined || !fitsName(handler)) throw requestError(`"${handler}"`, NO_HANDLER)
      this.member = member
      if (signal !== undefined) this.watch(signal)
      this.cancel = this.host.dispatch(member, this)
    } catch (error) {
      this.stopWatching?.()
      this.fail(() => unsent(error as HearsayError))
    }
  }

  /**
   * Schedules another attempt if this process has not met all its peers yet, since one of them may
   * have the handler. Returns whether it scheduled one.
   * @throws HearsayError ERR_ABORTED if the signal has aborted; ERR_NO_HANDLER if no time is left
   */
  private waitsForMembers(): boolean {
    const { to, handler, signal } = this
    if (typeof to === 'string' || to.isIncomplete?.() !== true) return false
    if (signal?.aborted === true) throw abortedError(`"${handler}"`, signal, false)
    if (this.attemptLater()) return true
    const text = `This process is still joining, and has not found a handler for "${handler}" in time. Nothing ran.`
    throw new HearsayError('ERR_NO_HANDLER', text)
  }

  /** Schedules another attempt after `RETRY_MS`. Returns false if no time is left for one. */
  private attemptLater(): boolean {
    const { clock } = this.host
    const leftMs = this.deadline - clock.now() - RETRY_MS
    if (leftMs <= 0) return false
    this.timeoutMs = leftMs
    clock.after(RETRY_MS, () => this.attempt())
    return true
  }

  private watch(signal: AbortSignal): void {
    if (signal.aborted) throw abortedError(this.what, signal, false)
    this.stopWatching = onAbort(signal, () => {
      this.stopWatching?.()
      const wasSent = this.cancel?.() !== true
      this.fail(() => abortedError(this.what, signal, wasSent))
    })
  }

  /**
   * Schedules a retry if the route was out of date, because another member owns the key, or the
   * chosen member is gone or no longer has the handler.
   */
  private retries({ outcome }: RequestResult): boolean {
    const { to } = this
    if (typeof to === 'string' || !MISROUTED.includes(outcome)) return false
    if (outcome === 'unsent') {
      // A goodbye can arrive before gossip reports the leave, so the first time, the route may
      // still pick the member that is gone.
      if (this.wasUnsent && this.picksSame(to)) return false
      this.wasUnsent = true
    }
    return this.attemptLater()
  }

  private picksSame(route: Route): boolean {
    try {
      return route.pick() === this.member
    } catch {
      // `pick` has failed. Retry anyway, so that the next attempt rejects the call with that error.
      return false
    }
  }

  /**
   * Rejects the call. The error is created two microtasks later, by which time the caller's promise
   * is chained to the promise that throws it. V8 can then include the caller's `await` in the
   * error's stack trace.
   */
  private fail(error: () => Error): void {
    const reject = (): never => {
      throw error()
    }
    this.host.waits.endings.run(() => {
      this.ended?.()
      this.resolve(Promise.resolve().then(ignore).then(reject))
    })
  }
}

function ignore(): void {
  // Intentionally empty: a placeholder callback.
}
