import { detached, isPromise } from '@hearsay/memberlist/internal'
import type {
  Content,
  IncomingRequest,
  LinkNode,
  OutgoingRequest,
  OutgoingResponse,
  Priority,
  RequestResult,
} from '@hearsay/memberlist/links'
import { asReceived, encodeContent } from '../../codec/content.ts'
import { BYTES, decodeOne } from '../../codec/values.ts'
import type { Check } from '../../common/shapes.ts'
import { Condition } from '../../common/timing.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Failures } from '../failures.ts'
import type { KeepAlive } from '../lifecycle/keep-alive.ts'
import { tooManyCalls, type Wait, WaitBudget, type WaitParts } from '../load/wait-budget.ts'
import { type AskOptions, Call, type Route } from './call.ts'
import { type Asking, Caller } from './caller.ts'
import { HandlerQueue } from './handler-queue.ts'
import { unsent } from './request-errors.ts'
import { isThenable, NO_HANDLER, OVERLOAD, returned, threw } from './responses.ts'

export type { Asking, AskOptions, Route }

/** A function that answers requests from `cluster.ask`. */
export type Handler<Data = never, Result = unknown> = (
  data: Data,
  context: Asking,
) => Result | Promise<Result>

/** A handler that encodes its response itself. It neither throws nor rejects. */
export type Responder<Request = Content> = (
  request: Request,
  caller: Caller,
) => OutgoingResponse | Promise<OutgoingResponse>

export interface RequestHost extends WaitParts {
  readonly keepAlive: Pick<KeepAlive, 'began' | 'finished'>
  readonly failures?: Pick<Failures, 'handlerFailed'>
  self(): string
  /** Undefined until the links are open. */
  links():
    | Pick<LinkNode, 'request' | 'send' | 'respond' | 'stalledMs' | 'rampUpMs' | 'isBacklogged'>
    | undefined
  owns(key: string, handler: string): boolean
  countMalformed(): void
  /** Sends pending presence changes, which must arrive before the next request or response. */
  sendChanges?(): void
}

const MALFORMED = threw({
  name: 'HearsayError',
  code: 'ERR_DATA',
  message: 'The request is malformed.',
})
const NOT_OWNER = { ...NO_HANDLER, outcome: 'not-owner' } as const

/**
 * The links limit the number and size of the requests in flight to each peer. hearsay's internal
 * requests may exceed those limits by this factor, so that a flood of application requests cannot
 * block them.
 */
const OWN_HEADROOM = 3
/**
 * Keeps a flood of requests to one handler from starving the others. A handler is quiet if at most
 * `QUIET_CALLS` of our calls to it are pending. Requests to a quiet handler may exceed the per-peer
 * limits by this factor.
 */
const QUIET_HEADROOM = 1.5
const QUIET_CALLS = 256

/**
 * Returns the factor by which an application's call may exceed the per-peer limits on requests in
 * flight.
 */
export function headroomOf({ callsOfName }: Wait): number {
  return callsOfName <= QUIET_CALLS ? QUIET_HEADROOM : 1
}

export interface HandlerOptions {
  /**
   * If true, the handler's requests are limited by the memory budget, and run in time slices.
   * Handlers from `cluster.handle` use this, for example. By default a handler is called
   * immediately, and has to apply any limits itself.
   */
  readonly isSliced?: boolean
  /** If this returns false, the member's request is refused as if this process had left. */
  readonly serves?: (member: string) => boolean
}

interface Registration {
  readonly responder: Responder
  readonly queue: HandlerQueue | undefined
  readonly serves: (member: string) => boolean
}

/** Sends this process's requests, and passes incoming requests to its handlers. */
export class Requests {
  readonly clock: Clock
  readonly waits: WaitBudget
  /** Called before a request, a response or a one-way message is sent to another member. */
  beforeSend: ((member: string, handler: string) => void) | undefined
  private readonly host: RequestHost
  private readonly handlers = new Map<string, Registration>()
  /** The number of incoming requests whose callers are still waiting. */
  private running = 0
  private readonly idle: Condition

  constructor(host: RequestHost) {
    this.host = host
    this.clock = host.clock
    this.waits = new WaitBudget(host)
    this.idle = new Condition(host.clock)
  }

  /**
   * Registers a handler, replacing any earlier handler with that name. Returns a function that
   * removes it, unless it was replaced. A request that fails `accepts` is counted as malformed and
   * refused.
   */
  handle<Data, Result>(
    name: string,
    accepts: Check<Data>,
    handler: Handler<NoInfer<Data>, Result>,
    options?: HandlerOptions,
  ): () => boolean {
    const failed = ({ from }: Caller, error: unknown): OutgoingResponse => {
      this.host.failures?.handlerFailed(name, from, error)
      return threw(error)
    }
    const responder: Responder = (request, context) => {
      try {
        const data = decodeOne(request)
        if (!accepts(data)) return this.refuse()
        const result = handler(data, context)
        if (!isThenable(result)) return returned(result)
        return Promise.resolve(result)
          .then(returned)
          .catch((error: unknown) => failed(context, error))
      } catch (error) {
        return failed(context, error)
      }
    }
    return this.register(name, responder, options)
  }

  /**
   * Like `handle`, for a handler with its own encoding. `decode` returns undefined for a malformed
   * request.
   */
  respond<Request>(
    name: string,
    decode: (content: Content) => Request | undefined,
    responder: Responder<Request>,
  ): () => boolean {
    return this.register(name, (content, caller) => {
      const request = decode(content)
      return request === undefined ? this.refuse() : responder(request, caller)
    })
  }

  /**
   * Sends an internal request. Resolves with the handler's result, or rejects as `Cluster.ask`
   * does. It does not keep the process alive.
   */
  request(
    to: string | Route,
    handler: string,
    value: unknown,
    options?: AskOptions & Pick<OutgoingRequest, 'isTransfer'>,
  ): Promise<unknown> {
    try {
      const call = new Call(this, to, handler, encodeContent(value), options)
      call.isTransfer = options?.isTransfer === true
      return call.start(OWN_HEADROOM)
    } catch (error) {
      return Promise.reject(unsent(error as Error))
    }
  }

  /**
   * Like `request`, for a request or a response that may be large. It times out only after no data
   * has moved on the link for `timeoutMs`.
   */
  transfer(member: string, handler: string, value: unknown, timeoutMs?: number): Promise<unknown> {
    return this.request(member, handler, value, { timeoutMs, isTransfer: true })
  }

  /** Like `transfer`, for bytes that are already encoded. Resolves with whether they were accepted. */
  transferBytes(
    member: string,
    handler: string,
    data: Uint8Array,
    timeoutMs: number,
  ): Promise<boolean> {
    const request = { handler, key: undefined, timeoutMs, isTransfer: true, form: BYTES, data }
    return new Promise((resolve) => {
      this.requestBytes(member, request, ({ outcome }) => resolve(outcome === 'value'))
    })
  }

  /** How much longer the member's answers may be late because its link is still gaining speed. */
  rampUpMs(member: string): number {
    return this.host.links()?.rampUpMs(member) ?? 0
  }

  /** Whether earlier data for the member is waiting for room on its link. */
  isBacklogged(member: string): boolean {
    return this.host.links()?.isBacklogged(member) === true
  }

  /** How long ago bulk data last moved to or from any of these members. Infinity if it never has. */
  stalledMs(...members: readonly string[]): number {
    const links = this.host.links()
    return Math.min(...members.map((name) => links?.stalledMs(name) ?? Number.POSITIVE_INFINITY))
  }

  /**
   * Like `request`, but for the application's calls. The call is charged to the memory budget, and
   * keeps the process alive.
   * @throws HearsayError ERR_DATA, ERR_TOO_LARGE, ERR_OVERLOAD, synchronously
   */
  ask(
    to: string | Route,
    handler: string,
    value: unknown,
    options?: AskOptions,
    headers?: string,
  ): Promise<unknown> {
    const call = new Call(this, to, handler, encodeContent(value), options, headers)
    const { keepAlive } = this.host
    const wait = this.waits.begin(handler, call.data.length)
    if (wait === undefined) throw tooManyCalls(`"${handler}"`)
    keepAlive.began()
    call.ended = () => {
      wait.end()
      keepAlive.finished()
    }
    return call.start(headroomOf(wait))
  }

  /**
   * Sends a one-way message to a peer's handler: at most once, and in order with other small
   * messages and requests to that member. The message is dropped if no link to the member opens
   * within a second, or if the link is overloaded.
   * @param priority an `unordered` message may overtake earlier messages and writes to maps
   * @throws HearsayError ERR_DATA, ERR_TOO_LARGE
   */
  send(member: string, handler: string, value: unknown, priority: Priority = 'ordered'): void {
    const content = encodeContent(value)
    if (priority === 'ordered' || priority === 'trailing') this.sendWrites(member, handler)
    this.host.links()?.send(member, handler, content, priority)
  }

  /** Sends a request that is already encoded. Returns the same cancel function as `dispatch`. */
  requestBytes(
    member: string,
    { handler, key, timeoutMs, isTransfer, headers, form, data }: Omit<OutgoingRequest, 'settle'>,
    settle: (result: RequestResult) => void,
  ): () => boolean {
    const headroom = OWN_HEADROOM
    return this.dispatch(member, {
      handler,
      key,
      timeoutMs,
      isTransfer,
      headers,
      headroom,
      form,
      data,
      settle,
    })
  }

  /**
   * Sends a request, and returns a cancel function. Cancelling returns true if the request had not
   * been sent yet.
   */
  dispatch(member: string, request: OutgoingRequest): () => boolean {
    if (member === this.host.self()) return this.dispatchLocally(member, request)
    this.sendWrites(member, request.handler)
    const cancel = this.host.links()?.request(member, request)
    if (cancel !== undefined) return cancel
    request.settle(OVERLOAD)
    return () => true
  }

  receive(request: IncomingRequest): void {
    const caller = new Caller(request.from, request.headers, request.timeoutMs)
    this.running++
    const response = this.run(request.handler, request.key, request, caller)
    if (!isPromise(response)) {
      this.reply(request, caller, response)
      return
    }
    request.cancelled = () => {
      caller.abort()
      this.handlerEnded()
    }
    void response.then((given) => this.reply(request, caller, given))
  }

  /**
   * Resolves when no other process is waiting for a response from this process, or after the
   * timeout.
   */
  untilIdle(timeoutMs: number): Promise<boolean> {
    return this.idle.until(() => this.running === 0, timeoutMs)
  }

  /** Whether requests for this handler are waiting for a time slice. */
  hasWaiting(name: string): boolean {
    return this.handlers.get(name)?.queue?.hasWaiting === true
  }

  private register(
    name: string,
    responder: Responder,
    { isSliced = false, serves = () => true }: HandlerOptions = {},
  ): () => boolean {
    const { handlers } = this
    // Reuse the queue when a handler is replaced, so that waiting requests keep their order.
    const queue = isSliced ? (handlers.get(name)?.queue ?? new HandlerQueue(this.host)) : undefined
    handlers.set(name, { responder, queue, serves })
    return () => handlers.get(name)?.responder === responder && handlers.delete(name)
  }

  private sendWrites(member: string, handler: string): void {
    this.host.sendChanges?.()
    this.beforeSend?.(member, handler)
  }

  private refuse(): OutgoingResponse {
    this.host.countMalformed()
    return MALFORMED
  }

  private reply(request: IncomingRequest, caller: Caller, response: OutgoingResponse): void {
    caller.end()
    this.sendWrites(request.from, request.handler)
    this.host.links()?.respond(request, response)
    if (!caller.isGone) this.handlerEnded()
  }

  /**
   * Counts a request as finished. For a handler that never answers, this happens when its caller
   * gives up.
   */
  private handlerEnded(): void {
    this.running--
    if (this.running === 0) this.idle.notify()
  }

  /**
   * Handles a request to this process itself. The data is encoded and decoded as it is for any
   * other member.
   */
  private dispatchLocally(self: string, request: OutgoingRequest): () => boolean {
    const { handler, key, headers, timeoutMs } = request
    const caller = new Caller(self, headers, timeoutMs)
    let isAnswered = false
    const late = (): void => {
      if (isAnswered || caller.isGone) return
      caller.abort()
      request.settle({ outcome: 'late', isUnsent: false })
    }
    // Report the timeout only after pending I/O has been handled. If this thread was blocked, the
    // timer may fire although the data that the handler awaits has already arrived.
    const cancelTimer = this.clock.after(timeoutMs, () => this.clock.defer(late))
    // Run the handler asynchronously, as it would run on any other member.
    const running = Promise.resolve().then(() =>
      caller.isGone ? OVERLOAD : this.run(handler, key, asReceived(request), caller),
    )
    void running.then((response) => {
      isAnswered = true
      caller.end()
      cancelTimer()
      if (caller.isGone) return
      const { form, data, value } = asReceived(response)
      request.settle({ outcome: response.outcome, form, data, value })
    })
    return () => {
      cancelTimer()
      caller.abort()
      return false
    }
  }

  private run(
    handler: string,
    key: string | undefined,
    content: Content,
    caller: Caller,
  ): ReturnType<Responder> {
    const registration = this.handlers.get(handler)
    // A refusal must not wait in the queue, because the process may exit before the next slice.
    const queue = registration?.serves(caller.from) ? registration.queue : undefined
    if (queue === undefined) return this.call(handler, key, content, caller)
    return queue.respond(content, caller, (kept) => this.call(handler, key, kept, caller))
  }

  /**
   * Calls the handler. The handler or the key's owner may have changed while the request waited, so
   * we look both up only now.
   */
  private call(
    handler: string,
    key: string | undefined,
    content: Content,
    caller: Caller,
  ): ReturnType<Responder> {
    const registration = this.handlers.get(handler)
    if (registration === undefined) return NO_HANDLER
    const { responder, serves } = registration
    if (!serves(caller.from)) return NOT_OWNER
    if (key !== undefined && !this.host.owns(key, handler)) return NOT_OWNER
    return detached(() => responder(content, caller))
  }
}
