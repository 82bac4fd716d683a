import {
  type Answer,
  type GivenAnswer,
  LONGEST_TIMEOUT_MS,
  linkLimits,
  type Question,
  type Request,
} from '@hearsay/memberlist/internal'
import { decodeOne, encodeOne } from '../codec/values.ts'
import { HearsayError } from '../common/errors.ts'
import type { KeepAlive } from './keep-alive.ts'

/** What a handler gets besides the data. */
export interface Asking {
  /** The name of the member that asks. */
  readonly from: string
  /** Aborts when the caller no longer waits for the answer. */
  readonly signal: AbortSignal
}

/** Answers what other processes ask. */
export type Handler<Data = never, Result = unknown> = (
  data: Data,
  asking: Asking,
) => Result | Promise<Result>

/** A handler that reads and writes the bytes itself. It neither throws nor rejects. */
export type Responder = (
  question: Pick<Request, 'form' | 'data'>,
  asking: Asking,
) => GivenAnswer | Promise<GivenAnswer>

export interface AskOptions {
  /** Default 5,000. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

/**
 * A question and its target. The target is looked up again if it refuses because another member
 * owns the key.
 */
export interface Asked {
  readonly target: () => string | undefined
  /** The key whose owner is asked. */
  readonly key: string | undefined
  readonly name: string
  readonly data: unknown
}

type Posed = Omit<Question, 'answered'>

export interface RequestRoad {
  /** Returns what gives it up. Undefined: too many are under way. */
  ask(name: string, question: Question): (() => unknown) | undefined
  answer(request: Request, answer: GivenAnswer): void
  owns(key: string, handler: string): boolean
}

/** How long two members may disagree on the owner of a key before they see the same members. */
const AGAIN_MS = 50

const NOTHING = new Uint8Array(0)
const NO_HANDLER: GivenAnswer = { outcome: 'no-handler', form: 0, data: NOTHING }

/** Who waits for an answer. A signal costs a lot, and most handlers never look at it: it is made on demand. */
class Asker implements Asking {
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
    this.controller?.abort()
  }
}

/** The questions that this process asks, and its handlers for those of others. */
export class Requests {
  private readonly road: RequestRoad
  private readonly keepAlive: KeepAlive
  private readonly handlers = new Map<string, Responder>()
  /** Handlers that others wait for. */
  private running = 0
  private idle: () => void = () => undefined

  constructor(road: RequestRoad, keepAlive: KeepAlive) {
    this.road = road
    this.keepAlive = keepAlive
  }

  /**
   * A second handler of a name replaces the first. Returns a function that removes it, if it is
   * still there.
   */
  handle<Data, Result>(name: string, handler: Handler<Data, Result>): () => boolean {
    return this.respond(name, (question, asking) => {
      try {
        const result = handler(decodeOne(question) as Data, asking)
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

  /** Keeps the process alive until it is over. */
  async ask(asked: Asked, { timeoutMs = 5_000, signal }: AskOptions): Promise<unknown> {
    const { form, data } = encodeSmall(asked.data)
    let leftMs = Math.min(timeoutMs, LONGEST_TIMEOUT_MS)
    const deadline = performance.now() + leftMs
    for (;;) {
      const member = asked.target()
      if (member === undefined) throw refusal(`"${asked.name}"`, NO_HANDLER)
      const question = {
        handler: asked.name,
        key: asked.key,
        timeoutMs: Math.ceil(leftMs),
        form,
        data,
      }
      const answer = await this.askOnce(member, question, signal)
      if (answer.outcome === 'value') return decodeOne(answer)
      // Nothing ran: another member owns the key by now, or takes the place of one that is gone.
      const isMoving =
        answer.outcome === 'not-owner' || (answer.outcome === 'unsent' && asked.target() !== member)
      leftMs = deadline - performance.now() - AGAIN_MS
      if (!isMoving || leftMs <= 0) throw refusal(`"${asked.name}" at ${member}`, answer)
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS))
    }
  }

  private askOnce(
    member: string,
    question: Posed,
    signal: AbortSignal | undefined,
  ): Promise<Answer> {
    if (signal === undefined) return new Promise((resolve) => this.send(member, question, resolve))
    const aborted = (): HearsayError =>
      new HearsayError(
        'ERR_ABORTED',
        `Asking "${question.handler}" at ${member} was given up.`,
        signal.reason,
      )
    if (signal.aborted) return Promise.reject(aborted())
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        giveUp()
        reject(aborted())
      }
      signal.addEventListener('abort', abort, { once: true })
      const giveUp = this.send(member, question, (answer) => {
        signal.removeEventListener('abort', abort)
        resolve(answer)
      })
    })
  }

  /** One question, as bytes. Keeps the process alive until it is over. Returns what gives it up. */
  send(member: string, question: Posed, told: (answer: Answer) => void): () => void {
    const { handler, key, timeoutMs, form, data } = question
    const answered = (answer: Answer): void => {
      this.keepAlive.finished()
      told(answer)
    }
    const giveUp = this.road.ask(member, { handler, key, timeoutMs, form, data, answered })
    this.keepAlive.began()
    if (giveUp === undefined) answered({ outcome: 'overload', form: 0, data: NOTHING })
    return () => {
      giveUp?.()
      this.keepAlive.finished()
    }
  }

  /** A member asks us. */
  asked(request: Request): void {
    const asker = new Asker(request.link.peer.name)
    this.running++
    const answer = this.run(request, asker)
    const reply = (given: GivenAnswer): void => {
      this.road.answer(request, given)
      if (!asker.isGone) this.ended()
    }
    if (!(answer instanceof Promise)) {
      reply(answer)
      return
    }
    request.cancelled = () => {
      asker.abort()
      this.ended()
    }
    void answer.then(reply)
  }

  /** One that never answers ends when the caller gives up. */
  private ended(): void {
    this.running--
    if (this.running === 0) this.idle()
  }

  /** Resolves when others wait for no handler, or after so long. */
  async settled(withinMs: number): Promise<void> {
    if (this.running === 0) return
    await new Promise<void>((resolve) => {
      this.idle = resolve
      setTimeout(resolve, withinMs).unref()
    })
  }

  /** Asks this process. The data goes through the same encoding as to any other member. */
  askOurselves(name: string, { answered, ...question }: Question): () => void {
    const asker = new Asker(name)
    let isAnswered = false
    const late = (): void => {
      if (isAnswered || asker.isGone) return
      asker.abort()
      answered({ outcome: 'late', isUnsent: false })
    }
    // If this thread was blocked, what the handler waits for may have come already.
    const timer = setTimeout(() => setImmediate(late), question.timeoutMs)
    // Not within the call, as at any other member.
    const running = Promise.resolve().then(() => this.run(question, asker))
    void running.then((answer) => {
      isAnswered = true
      clearTimeout(timer)
      if (!asker.isGone) answered(answer)
    })
    return () => {
      clearTimeout(timer)
      asker.abort()
    }
  }

  private run(question: Posed, asking: Asking): ReturnType<Responder> {
    const { handler, key } = question
    const responder = this.handlers.get(handler)
    if (responder === undefined) return NO_HANDLER
    if (key === undefined || this.road.owns(key, handler)) return responder(question, asking)
    return { ...NO_HANDLER, outcome: 'not-owner' }
  }
}

/** Query builders and promises of other realms are no instances of `Promise`. */
function isThenable(value: unknown): boolean {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function'
}

function returned(result: unknown): GivenAnswer {
  const { form, data } = encodeSmall(result)
  return { outcome: 'value', form, data }
}

function threw(error: unknown): GivenAnswer {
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
function encodeSmall(value: unknown): ReturnType<typeof encodeOne> {
  const encoded = encodeOne(value)
  if (encoded.data.length <= linkLimits.questionBytes) return encoded
  throw new HearsayError(
    'ERR_TOO_LARGE',
    `A question or an answer may have ${linkLimits.questionBytes} bytes, not ${encoded.data.length}.`,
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

function refusal(what: string, answer: Answer): HearsayError {
  switch (answer.outcome) {
    case 'threw': {
      const thrown = decodeOne(answer)
      const { message = '', code } = (thrown ?? {}) as { message?: string; code?: string }
      return new HearsayError('ERR_HANDLER', `${what} failed: ${message}`, { message, code })
    }
    case 'no-handler':
    case 'not-owner':
      return new HearsayError('ERR_NO_HANDLER', `Nothing handles ${what}. Nothing ran.`)
    case 'overload':
      return new HearsayError(
        'ERR_OVERLOAD',
        `Too many questions are under way to ask ${what}. Nothing ran.`,
      )
    case 'late':
      return new HearsayError(
        'ERR_TIMEOUT',
        answer.isUnsent
          ? `${what} could not be reached in time. Nothing ran.`
          : `${what} did not answer in time. It may have run.`,
      )
    case 'unsent':
      return new HearsayError('ERR_MEMBER_GONE', `${what} is gone. Nothing ran.`)
    default:
      return new HearsayError(
        'ERR_MEMBER_GONE',
        `${what} did not answer: the process is gone, or the connection to it broke. It may have run.`,
      )
  }
}
