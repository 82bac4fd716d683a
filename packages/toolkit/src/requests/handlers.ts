import { checkName, checkTiming } from '../common/checks.ts'
import type { Stop } from '../common/emitter.ts'
import { HearsayError } from '../common/errors.ts'
import { anything, type Check } from '../common/shapes.ts'
import { channels, decodeHeaders, encodeHeaders, trace } from '../common/tracing.ts'
import type { Feature } from '../node/feature.ts'
import { HANDLES } from '../node/members/view.ts'
import type { ClusterNode } from '../node/node.ts'
import { unsent } from '../node/requests/request-errors.ts'
import type { Asking, AskOptions, Handler } from '../node/requests/requests.ts'
import { isThenable } from '../node/requests/responses.ts'
import { nameOf, routeTo, type Target } from './target.ts'

export interface RequestStats {
  /** The names of this process's handlers. */
  readonly handlers: readonly string[]
  /** The number of requests that this process sent. */
  readonly asked: number
  /** The number of requests that this process's handlers received. */
  readonly handled: number
}

/**
 * Manages the application's request handlers, and sends its requests to handlers on any process.
 */
export class Handlers implements Feature {
  private readonly node: ClusterNode
  private readonly names = new Set<string>()
  private asked = 0
  private handled = 0
  /**
   * The requests whose handlers a shutdown could overlook, and which are still running: those of
   * this process itself, and those that arrive during the shutdown.
   */
  private readonly running = new Set<Asking>()
  private isFinishing = false

  constructor(node: ClusterNode) {
    this.node = node
  }

  handle<Data, Result>(name: string, handler: Handler<Data, Result>): Stop {
    const { node, names } = this
    checkName(name)
    node.checkOpen(`"${name}" cannot be handled`)
    const counted: Handler<Data, Result> = (data, caller) => {
      this.handled++
      if (!channels.handle.hasSubscribers) return handler(data, caller)
      const context = {
        member: node.self.name,
        name,
        from: caller.from,
        headers: decodeHeaders(caller.headers),
      }
      return trace(channels.handle, context, () => handler(data, caller))
    }
    const { work } = node.leaving
    const tracked: Handler<Data, unknown> = (data, caller) =>
      work.isStopping || caller.from === node.self.name
        ? this.track(caller, () => counted(data, caller))
        : counted(data, caller)
    const remove = node.requests.handle(name, anything as Check<Data>, tracked, {
      isSliced: true,
      serves: (member) => !this.isFinishing || member === node.self.name,
    })
    names.add(name)
    node.state.set(HANDLES + name, true)
    return node.keepAlive.until(() => {
      if (!remove()) return
      names.delete(name)
      node.state.set(HANDLES + name, undefined)
    })
  }

  ask(to: Target, name: string, data: unknown, options?: AskOptions): Promise<unknown> {
    const { work } = this.node.leaving
    // This process may be asking itself, and a handler that began now would be cut off.
    const mayBeCut = this.isFinishing && this.names.has(name)
    if (mayBeCut && !work.isClosed && !work.admits(name, work.caller)) {
      return work.holdBack(name, () => closed(name)).then(() => this.ask(to, name, data, options))
    }
    if (!channels.ask.hasSubscribers) return this.send(to, name, data, options, undefined)
    const context = { member: this.node.self.name, name, to: nameOf(to), headers: {} }
    return trace(channels.ask, context, () =>
      this.send(to, name, data, options, encodeHeaders(context.headers)),
    )
  }

  private send(
    to: Target,
    name: string,
    data: unknown,
    options: AskOptions | undefined,
    headers: string | undefined,
  ): Promise<unknown> {
    const { node } = this
    try {
      if (node.isClosed) node.checkOpen(`"${name}" cannot be asked`)
      if (options !== undefined) checkTiming('ask', options)
      const route = routeTo(node, to, name)
      this.asked++
      return node.requests.ask(route, name, data, options, headers)
    } catch (error) {
      return Promise.reject(unsent(error as Error))
    }
  }

  stats(): RequestStats {
    return { handlers: [...this.names], asked: this.asked, handled: this.handled }
  }

  handOver(_deadline: number, graceMs: number): Promise<unknown> {
    const { requests, leaving, clock } = this.node
    const earlier = [...this.running]
    const haveEnded = (): boolean => !earlier.some((each) => this.isAwaited(each))
    return Promise.all([
      requests.untilIdle(graceMs),
      leaving.until(haveEnded, clock.now() + graceMs),
    ])
  }

  finishHandlers(deadline: number): Promise<unknown> {
    this.isFinishing = true
    const { requests, leaving } = this.node
    // A waiting request needs its refusal, or its caller could not try another process.
    const haveEnded = (): boolean =>
      !this.names.values().some((name) => requests.hasWaiting(name)) &&
      !this.running.values().some((each) => this.isAwaited(each))
    return leaving.until(haveEnded, deadline)
  }

  private isAwaited(request: Asking): boolean {
    return this.running.has(request) && request.isGone !== true
  }

  private track(request: Asking, handler: () => unknown): unknown {
    const caller = { isRunning: true, isForHandler: true }
    const end = (): void => {
      caller.isRunning = false
      this.running.delete(request)
    }
    let result: unknown
    try {
      result = this.node.leaving.work.run(caller, handler)
    } finally {
      caller.isRunning = isThenable(result)
    }
    if (!caller.isRunning) return result
    // A handler may never end, so forget the oldest requests once their callers have given up.
    for (const oldest of this.running) {
      if (this.isAwaited(oldest)) break
      this.running.delete(oldest)
    }
    this.running.add(request)
    const answer = Promise.resolve(result)
    answer.then(end, end)
    return answer
  }
}

function closed(name: string): HearsayError {
  const text = `This process is leaving, so "${name}" cannot be asked.`
  return new HearsayError('ERR_CLOSED', text, undefined, false)
}
