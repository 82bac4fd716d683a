import { checkName, checkOptionsOf } from '../common/checks.ts'
import { checkFunction, type Stop } from '../common/emitter.ts'
import { anything, type Check } from '../common/shapes.ts'
import { channels, decodeHeaders, encodeHeaders, trace } from '../common/tracing.ts'
import type { Feature } from '../node/feature.ts'
import { HANDLES } from '../node/members/view.ts'
import type { ClusterNode } from '../node/node.ts'
import { unsent } from '../node/requests/request-errors.ts'
import type { AskOptions, Handler } from '../node/requests/requests.ts'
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

  constructor(node: ClusterNode) {
    this.node = node
  }

  handle<Data, Result>(name: string, handler: Handler<Data, Result>): Stop {
    const { node, names } = this
    checkName(name)
    checkFunction(handler, 'A handler')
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
    const tracked: Handler<Data, Result> = (data, caller) =>
      work.runHandler(() => counted(data, caller))
    const remove = node.requests.handle(name, anything as Check<Data>, tracked, { isSliced: true })
    names.add(name)
    node.state.set(HANDLES + name, true)
    return node.keepAlive.until(() => {
      if (!remove()) return
      names.delete(name)
      node.state.set(HANDLES + name, undefined)
    })
  }

  ask(to: Target, name: string, data: unknown, options?: AskOptions): Promise<unknown> {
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
      if (options !== undefined) checkOptionsOf('ask', options, 'timeoutMs', 'signal')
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
    return this.node.requests.untilIdle(graceMs)
  }
}
