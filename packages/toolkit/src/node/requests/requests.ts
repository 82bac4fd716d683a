import { detached } from '@hearsay/memberlist/internal'
import type {
  Content,
  IncomingRequest,
  LinkNode,
  OutgoingRequest,
  OutgoingResponse,
  RequestResult,
} from '@hearsay/memberlist/links'
import { asReceived, encodeContent } from '../../codec/content.ts'
import { decodeOne } from '../../codec/values.ts'
import type { Check } from '../../common/shapes.ts'
import { Condition } from '../../common/timing.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { KeepAlive } from '../lifecycle/keep-alive.ts'
import { tooManyCalls, type Wait, WaitBudget, type WaitParts } from '../load/wait-budget.ts'
import { type AskOptions, Call, type Route } from './call.ts'
import { type Asking, Caller } from './caller.ts'
import { HandlerQueue } from './handler-queue.ts'
import { unsent } from './request-errors.ts'
import { isThenable, NO_HANDLER, OVERLOAD, returned, threw } from './responses.ts'

export type { Asking, AskOptions, Route }

/** Answers what other processes ask. */
export type Handler<Data = never, Result = unknown> = (
  data: Data,
  asking: Asking,
) => Result | Promise<Result>

/** A handler that encodes its response itself. It neither throws nor rejects. */
export type Responder<Request = Content> = (
  request: Request,
  caller: Caller,
) => OutgoingResponse | Promise<OutgoingResponse>

export interface RequestHost extends WaitParts {
  readonly keepAlive: Pick<KeepAlive, 'began' | 'finished'>
  self(): string
  /** Undefined until the links are open. */
  links(): Pick<LinkNode, 'request' | 'send' | 'respond'> | undefined
  owns(key: string, handler: string): boolean
  countMalformed(): void
  /** Sends the changes to presences that must arrive before the next request or response. */
  sendChanges?(): void
}

const MALFORMED = threw({
  name: 'HearsayError',
  code: 'ERR_DATA',
  message: 'The request is malformed.',
})
const NOT_OWNER = { ...NO_HANDLER, outcome: 'not-owner' } as const

/** hearsay's own requests may exceed the links' limits by this factor, so a flood cannot stop them. */
const OWN_HEADROOM = 3
/** A handler with few requests in flight gets this factor, so that a busy one cannot starve it. */
const QUIET_HEADROOM = 1.5
const QUIET_CALLS = 256

/** The headroom on the links for a waiting call of the application. */
export function headroomOf({ callsOfName }: Wait): number {
  return callsOfName <= QUIET_CALLS ? QUIET_HEADROOM : 1
}

export interface HandlerOptions {
  /**
   * It runs the application's code, so its requests are admitted by the memory budget and run in
   * slices. The handlers without this run at once, and are never refused.
   */
  readonly isSliced?: boolean
}

interface Registration {
  readonly responder: Responder
  readonly queue: HandlerQueue | undefined
}

/** The requests that this process sends, and its handlers for those of others. */
export class Requests {
  readonly clock: Clock
  readonly waits: WaitBudget
  /** Is called before a request, a response or a one-way message goes to another member. */
  beforeSend: ((member: string, handler: string) => void) | undefined
  private readonly host: RequestHost
  private readonly handlers = new Map<string, Registration>()
  /** Handlers that others wait for. */
  private running = 0
  private readonly idle: Condition

  constructor(host: RequestHost) {
    this.host = host
    this.clock = host.clock
    this.waits = new WaitBudget(host)
    this.idle = new Condition(host.clock)
  }

  /**
   * A second handler of a name replaces the first. Returns a function that removes it, if it is
   * still there. A request that the handler does not accept is counted and refused.
   */
  handle<Data, Result>(
    name: string,
    accepts: Check<Data>,
    handler: Handler<NoInfer<Data>, Result>,
    options?: HandlerOptions,
  ): () => boolean {
    const responder: Responder = (request, asking) => {
      try {
        const data = decodeOne(request)
        if (!accepts(data)) return this.refuse()
        const result = handler(data, asking)
        if (!isThenable(result)) return returned(result)
        return Promise.resolve(result).then(returned).catch(threw)
      } catch (error) {
        return threw(error)
      }
    }
    return this.register(name, responder, options)
  }

  /** As `handle`, for those with an encoding of their own. Undefined from `decode` means malformed. */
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
   * Resolves with the handler's result, or rejects as `Cluster.ask` does. It does not keep the
   * process alive.
   */
  request(
    to: string | Route,
    handler: string,
    value: unknown,
    options?: AskOptions,
  ): Promise<unknown> {
    try {
      return new Call(this, to, handler, encodeContent(value), options).start(OWN_HEADROOM)
    } catch (error) {
      return Promise.reject(unsent(error as Error))
    }
  }

  /**
   * Like `request`, but for the application: it counts as a waiting call, and keeps the process alive.
   * @throws HearsayError ERR_DATA, ERR_TOO_LARGE, ERR_OVERLOAD, at once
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
   * Sends a one-way message to a handler: at most once, and in order with other small messages and
   * requests to that member. It is dropped if the member cannot be reached within a second.
   * @throws HearsayError ERR_DATA, ERR_TOO_LARGE
   */
  send(member: string, handler: string, value: unknown): void {
    const content = encodeContent(value)
    if (member !== this.host.self()) {
      this.sendWrites(member, handler)
      this.host.links()?.send(member, handler, content)
    } else {
      const caller = new Caller(member, undefined, Number.POSITIVE_INFINITY)
      void Promise.resolve().then(() => this.run(handler, undefined, asReceived(content), caller))
    }
  }

  /** Sends one request that is encoded already. Returns what `dispatch` does. */
  requestBytes(
    member: string,
    { handler, key, timeoutMs, headers, form, data }: Omit<OutgoingRequest, 'settle'>,
    settle: (result: RequestResult) => void,
  ): () => boolean {
    const headroom = OWN_HEADROOM
    return this.dispatch(member, { handler, key, timeoutMs, headers, headroom, form, data, settle })
  }

  /** Returns a function that cancels the request, and tells whether it was never sent. */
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
    if (!(response instanceof Promise)) {
      this.reply(request, caller, response)
      return
    }
    request.cancelled = () => {
      caller.abort()
      this.handlerEnded()
    }
    void response.then((given) => this.reply(request, caller, given))
  }

  /** Resolves when no other process waits for a handler, or after the timeout. */
  untilIdle(timeoutMs: number): Promise<boolean> {
    return this.idle.until(() => this.running === 0, timeoutMs)
  }

  private register(
    name: string,
    responder: Responder,
    { isSliced = false }: HandlerOptions = {},
  ): () => boolean {
    const { handlers } = this
    // The requests that wait for a handler keep their order when it is replaced.
    const queue = isSliced ? (handlers.get(name)?.queue ?? new HandlerQueue(this.host)) : undefined
    handlers.set(name, { responder, queue })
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

  /** A handler that never answers ends when its caller gives up. */
  private handlerEnded(): void {
    this.running--
    if (this.running === 0) this.idle.notify()
  }

  /** The data goes through the same encoding as to any other member. */
  private dispatchLocally(self: string, request: OutgoingRequest): () => boolean {
    const { handler, key, headers, timeoutMs } = request
    const caller = new Caller(self, headers, timeoutMs)
    let isAnswered = false
    const late = (): void => {
      if (isAnswered || caller.isGone) return
      caller.abort()
      request.settle({ outcome: 'late', isUnsent: false })
    }
    // If this thread was blocked, what the handler waits for may have come already.
    const cancelTimer = this.clock.after(timeoutMs, () => this.clock.defer(late))
    // As at any other member, the handler does not run within the call.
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
    const queue = this.handlers.get(handler)?.queue
    if (queue === undefined) return this.call(handler, key, content, caller)
    return queue.respond(content, caller, (kept) => this.call(handler, key, kept, caller))
  }

  /** The handler or the owner may have changed while the request waited. */
  private call(
    handler: string,
    key: string | undefined,
    content: Content,
    caller: Caller,
  ): ReturnType<Responder> {
    const responder = this.handlers.get(handler)?.responder
    if (responder === undefined) return NO_HANDLER
    if (key !== undefined && !this.host.owns(key, handler)) return NOT_OWNER
    return detached(() => responder(content, caller))
  }
}
