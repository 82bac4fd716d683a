import {
  type Answer,
  detached,
  type GivenAnswer,
  LONGEST_TIMEOUT_MS,
  linkLimits,
  type Question,
  type Request,
} from '@hearsay/memberlist/internal'
import { decodeOne, encodeOne } from '../codec/values.ts'
import { fitsName } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import { Condition, sleep } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'
import { abortedError, requestError } from './request-errors.ts'

/** What a handler gets besides the data. */
export interface Asking {
  /** The name of the member that asks. */
  readonly from: string
  /** Aborts when the caller no longer waits for the answer. */
  readonly signal: AbortSignal
  /** @internal */
  readonly headers?: string | undefined
  /** @internal Like `signal.aborted`, without the cost of a signal. */
  readonly isGone?: boolean
}

/** Answers what other processes ask. */
export type Handler<Data = never, Result = unknown> = (
  data: Data,
  asking: Asking,
) => Result | Promise<Result>

/** A handler that reads and writes the bytes itself. It neither throws nor rejects. */
export type Responder = (
  request: Pick<Request, 'form' | 'data'>,
  asking: Asking,
) => GivenAnswer | Promise<GivenAnswer>

export interface AskOptions {
  /** Default 5,000. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

/** Chooses the member for a request, and chooses again if that one is gone or no longer the owner. */
export interface Route {
  pick(): string | undefined
  /** The key that the member must own. */
  readonly key: string | undefined
}

type EncodedRequest = Omit<Question, 'answered'>

export interface RequestHost {
  readonly clock: Clock
  self(): string
  /** Returns a function that cancels the request, or undefined if too many are in flight. */
  ask(name: string, request: Question): (() => unknown) | undefined
  answer(request: Request, answer: GivenAnswer): void
  owns(key: string, handler: string): boolean
}

/** How long two members may disagree on the owner of a key before they see the same members. */
const AGAIN_MS = 50

const NOTHING = new Uint8Array(0)
const NO_HANDLER: GivenAnswer = { outcome: 'no-handler', form: 0, data: NOTHING }

/** Who waits for an answer. A signal costs a lot, and most handlers never look at it: it is made on demand. */
class Caller implements Asking {
  readonly from: string
  isGone = false
  private controller: AbortController | undefined

  constructor(from: string) {
    this.from = from
  }

  get signal(): AbortSignal {
    this.controller ??= new AbortController()
    if (this.isGone) this.controller.abort()
    return this.controller.signal
  }

  abort(): void {
    this.isGone = true
    detached(() => this.controller?.abort())
  }
}

/**
 * The requests that this process sends, and its handlers for those of others. A request does not keep
 * the process alive; a feature does that while the application waits for it.
 */
export class Requests {
  private readonly host: RequestHost
  private readonly handlers = new Map<string, Responder>()
  /** Handlers that others wait for. */
  private running = 0
  private readonly idle: Condition

  constructor(host: RequestHost) {
    this.host = host
    this.idle = new Condition(host.clock)
  }

  /**
   * A second handler of a name replaces the first. Returns a function that removes it, if it is
   * still there.
   */
  handle<Data, Result>(name: string, handler: Handler<Data, Result>): () => boolean {
    return this.respond(name, (request, asking) => {
      try {
        const result = handler(decodeOne(request) as Data, asking)
        if (!isThenable(result)) return returned(result)
        return Promise.resolve(result).then(returned).catch(threw)
      } catch (error) {
        return threw(error)
      }
    })
  }

  /** As `handle`, for those with an encoding of their own. */
  respond(name: string, responder: Responder): () => boolean {
    this.handlers.set(name, responder)
    return () => this.handlers.get(name) === responder && this.handlers.delete(name)
  }

  /** Resolves with the handler's result. @throws HearsayError as `Cluster.ask` */
  async request(
    to: string | Route,
    handler: string,
    value: unknown,
    { timeoutMs = 5_000, signal }: AskOptions = {},
    _headers?: string,
  ): Promise<unknown> {
    const { clock } = this.host
    const route: Route = typeof to === 'string' ? { pick: () => to, key: undefined } : to
    const { form, data } = encodeSmall(value)
    let leftMs = Math.min(timeoutMs, LONGEST_TIMEOUT_MS)
    const deadline = clock.now() + leftMs
    for (;;) {
      const member = route.pick()
      if (member === undefined || !fitsName(handler)) throw requestError(`"${handler}"`, NO_HANDLER)
      const request = {
        handler,
        // A longer key still chooses the member, but that member cannot check it.
        key: fitsName(route.key ?? '') ? route.key : undefined,
        timeoutMs: Math.ceil(leftMs),
        form,
        data,
      }
      const answer = await this.askOnce(member, request, signal)
      if (answer.outcome === 'value') return decodeOne(answer)
      // Nothing ran: another member owns the key by now, or takes the place of one that is gone.
      const isMoving =
        answer.outcome === 'not-owner' || (answer.outcome === 'unsent' && route.pick() !== member)
      leftMs = deadline - clock.now() - AGAIN_MS
      if (!isMoving || leftMs <= 0) throw requestError(`"${handler}" at ${member}`, answer)
      await sleep(clock, AGAIN_MS)
    }
  }

  private askOnce(
    member: string,
    request: EncodedRequest,
    signal: AbortSignal | undefined,
  ): Promise<Answer> {
    if (signal === undefined)
      return new Promise((resolve) => this.requestBytes(member, request, resolve))
    const aborted = (): HearsayError =>
      abortedError(`"${request.handler}" at ${member}`, signal, true)
    if (signal.aborted)
      return Promise.reject(abortedError(`"${request.handler}" at ${member}`, signal, false))
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        giveUp()
        reject(aborted())
      }
      signal.addEventListener('abort', abort, { once: true })
      const giveUp = this.requestBytes(member, request, (answer) => {
        signal.removeEventListener('abort', abort)
        resolve(answer)
      })
    })
  }

  /**
   * Sends a one-way message to a handler: at most once, and in order with the others to that member.
   * It is dropped if the member cannot be reached.
   */
  send(member: string, handler: string, value: unknown): void {
    const request = { handler, key: undefined, timeoutMs: 1_000, ...encodeSmall(value) }
    this.requestBytes(member, request, () => undefined)
  }

  /** Sends one request that is encoded already. Returns a function that cancels it. */
  requestBytes(
    member: string,
    request: EncodedRequest,
    answered: (answer: Answer) => void,
  ): () => void {
    const { handler, key, timeoutMs, form, data } = request
    const outgoing = { handler, key, timeoutMs, form, data, answered }
    if (member === this.host.self()) return this.sendToSelf(member, outgoing)
    const cancel = this.host.ask(member, outgoing)
    if (cancel !== undefined) return cancel
    answered({ outcome: 'overload', form: 0, data: NOTHING })
    return () => undefined
  }

  receive(request: Request): void {
    const caller = new Caller(request.link.peer.name)
    this.running++
    const answer = this.run(request, caller)
    const reply = (given: GivenAnswer): void => {
      this.host.answer(request, given)
      if (!caller.isGone) this.ended()
    }
    if (!(answer instanceof Promise)) {
      reply(answer)
      return
    }
    request.cancelled = () => {
      caller.abort()
      this.ended()
    }
    void answer.then(reply)
  }

  /** One that never answers ends when the caller gives up. */
  private ended(): void {
    this.running--
    if (this.running === 0) this.idle.notify()
  }

  /** Resolves when no other process waits for a handler, or after the timeout. */
  untilIdle(timeoutMs: number): Promise<boolean> {
    return this.idle.until(() => this.running === 0, timeoutMs)
  }

  /** Asks this process. The data goes through the same encoding as to any other member. */
  private sendToSelf(name: string, { answered, ...request }: Question): () => void {
    const caller = new Caller(name)
    let isAnswered = false
    const late = (): void => {
      if (isAnswered || caller.isGone) return
      caller.abort()
      answered({ outcome: 'late', isUnsent: false })
    }
    // If this thread was blocked, what the handler waits for may have come already.
    const { clock } = this.host
    const cancelTimer = clock.after(request.timeoutMs, () => clock.defer(late))
    // Not within the call, as at any other member.
    const running = Promise.resolve().then(() => this.run(request, caller))
    void running.then((answer) => {
      isAnswered = true
      cancelTimer()
      if (!caller.isGone) answered(answer)
    })
    return () => {
      cancelTimer()
      caller.abort()
    }
  }

  private run(request: EncodedRequest, asking: Asking): ReturnType<Responder> {
    const { handler, key } = request
    const responder = this.handlers.get(handler)
    if (responder === undefined) return NO_HANDLER
    const isOwner = key === undefined || this.host.owns(key, handler)
    if (!isOwner) return { ...NO_HANDLER, outcome: 'not-owner' }
    return detached(() => responder(request, asking))
  }
}

/** Query builders and promises of other realms are no instances of `Promise`. */
export function isThenable(value: unknown): boolean {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function'
}

export function returned(result: unknown): GivenAnswer {
  const { form, data } = encodeSmall(result)
  return { outcome: 'value', form, data }
}

export function threw(error: unknown): GivenAnswer {
  try {
    return { outcome: 'threw', ...encodeOne(described(error)) }
  } catch {
    return threw('It threw something that cannot be shown as text.')
  }
}

/**
 * @throws HearsayError ERR_DATA, ERR_TOO_LARGE. Such data would break the connection for everything
 * on it.
 */
export function encodeSmall(value: unknown): ReturnType<typeof encodeOne> {
  const encoded = encodeOne(value)
  if (encoded.data.length <= linkLimits.questionBytes) return encoded
  throw new HearsayError(
    'ERR_TOO_LARGE',
    `A request or a response may have ${linkLimits.questionBytes} bytes, not ${encoded.data.length}.`,
  )
}

/** Some messages have a whole query in them, or what it was about. */
const MESSAGE_LENGTH = 10_000

/** The part of an error that another process gets: no stack, and nothing that may be secret. */
function described(error: unknown): {
  readonly message: string
  readonly code: string | undefined
} {
  const message = String(error instanceof Error ? error.message : error).slice(0, MESSAGE_LENGTH)
  if (!(error instanceof Error)) return { message, code: undefined }
  const code = 'code' in error && typeof error.code === 'string' ? error.code : undefined
  return { message, code }
}
