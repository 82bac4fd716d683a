import { checkIsOptions, checkOptionsOf } from '../../common/checks.ts'
import { checkFunction, Emitter } from '../../common/emitter.ts'
import { HearsayError } from '../../common/errors.ts'
import { every, within } from '../../common/timing.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { isServer, type Server, Servers } from '../../runtime/servers/servers.ts'
import { listNames } from '../health.ts'
import type { KeepAlive } from './keep-alive.ts'
import {
  type Cause,
  phases,
  REQUESTS_SHARE,
  type Run,
  type Step,
  type StoppingNode,
} from './phases.ts'

export interface ShutdownOptions {
  /**
   * How long the process keeps serving after the signal, while it already reports that it is not
   * ready, so that a load balancer can stop sending requests. Ctrl-C at a terminal and a restart by
   * `node --watch` or `tsx watch` skip it. Default: 0.
   */
  readonly delayMs?: number | undefined
  /** Called when the clients have gone. The cluster can still be used. */
  readonly beforeLeave?: (() => unknown) | undefined
  /** Called last, when no job, lock or object needs your database any more. */
  readonly afterLeave?: (() => unknown) | undefined
}

/** A server, or an application that has one and hooks for its end, as Fastify's does. */
export type ShutdownTarget = Server | { readonly server: Server; close(): unknown }

interface Node extends StoppingNode {
  readonly drainTimeoutMs: number
  readonly keepAlive: KeepAlive
  readonly closed: Emitter<[]>
  failed(what: string, error: unknown): void
  checkOpen(consequence: string): void
}

type Hook = 'beforeLeave' | 'afterLeave'

/** What a hook gets even if other work has used up the time. */
const SHORTEST_HOOK_MS = 1_000
/** The time that handlers, singletons and locks get to finish. */
const GRACE_MS = 2_000
const SWEEP_MS = 100

/** What the application has asked of the shutdown, and how far the table of phases has got. */
export class Shutdown {
  readonly servers = new Servers()
  /** Emits when the application asks for the shutdown at a signal. */
  readonly planned: Emitter<[]>
  /** Whether one of the application's hooks has thrown or hung. */
  hasFailed = false
  private readonly node: Node
  private readonly plans: ShutdownOptions[] = []
  private readonly begun = new Map<Step, Promise<unknown> | undefined>()
  private isDelayed = false
  private isHurried = false

  constructor(node: Node) {
    this.node = node
    this.planned = new Emitter((error) => node.failed('Listening for signals', error))
    this.servers.connections.abandoned.limitMs = REQUESTS_SHARE * node.drainTimeoutMs
    node.closed.add(() => this.servers.stopWatching())
  }

  get isPlanned(): boolean {
    return this.plans.length > 0
  }

  /** Whether a request is running that will end by itself. */
  get isServing(): boolean {
    return this.servers.connections.isBusy || this.isRelaying
  }

  /** The time that is left of `drainTimeoutMs`. */
  get leftMs(): number {
    return this.node.leaving.endsBy - this.node.clock.now()
  }

  /** Whether an event stream may be passing on a stream. That is a guess, so no developer waits. */
  private get isRelaying(): boolean {
    const { connections } = this.servers
    return !this.isHurried && this.node.leaving.isRelaying() && connections.hasEventStreams
  }

  /** @throws HearsayError ERR_CONFIG, ERR_CLOSED */
  plan(given: ShutdownTarget | readonly ShutdownTarget[], options: ShutdownOptions): void {
    const targets = [given].flat()
    if (!targets.every((each) => isServer(each) || isApplication(each))) {
      const text =
        'shutDownOnSignal takes a Node server, a Fastify application, or a list of them. A server ' +
        "is the result of `createServer` or Express's `listen`, or Socket.IO's `io.httpServer`."
      throw new HearsayError('ERR_CONFIG', text)
    }
    checkIsOptions('shutDownOnSignal', options, '{ afterLeave }')
    const plan = { ...options }
    checkOptionsOf('shutDownOnSignal', plan, 'delayMs', 'beforeLeave', 'afterLeave')
    if (plan.delayMs === Number.POSITIVE_INFINITY) {
      throw new HearsayError('ERR_CONFIG', 'shutDownOnSignal needs a finite `delayMs`.')
    }
    for (const hook of ['beforeLeave', 'afterLeave'] as const) {
      if (plan[hook] !== undefined) checkFunction(plan[hook], `The option ${hook}`)
    }
    this.node.checkOpen('it cannot shut down at a signal')
    this.plans.push(plan)
    for (const target of targets) {
      this.servers.add(isServer(target) ? target : target.server)
      // Its plugins close their pools, which jobs and objects may need until the process has left.
      if (!isServer(target)) this.plans.push({ afterLeave: () => target.close() })
    }
    this.planned.emit()
  }

  /** A signal has come. A developer who sent it wants neither a delay nor advice for production. */
  signalled(isHurried: boolean, isDelayed: boolean): void {
    this.isDelayed = isDelayed
    this.isHurried = isHurried
    this.node.leaving.isDeploy = !isHurried
    if (isHurried) this.servers.connections.abandoned.hurry()
  }

  /** Goes through the phases of this cause. It never rejects. */
  async run(cause: Cause, graceMs = GRACE_MS): Promise<void> {
    const { node, begun } = this
    const delays = cause === 'planned' && this.isDelayed ? this.plans : []
    const startsAt = node.clock.now() + Math.max(0, ...delays.map((each) => each.delayMs ?? 0))
    const totalMs = Math.max(graceMs, node.drainTimeoutMs)
    const deadline = node.leaving.deadlineIn(totalMs)
    const run: Run = {
      node,
      shutdown: this,
      graceMs,
      startsAt,
      totalMs,
      deadline,
      isHandedOver: false,
    }
    // An application that handles the signal may take any time until it calls `leave()`.
    if (cause !== 'handled') node.leaving.endBy(startsAt + totalMs)
    node.keepAlive.began()
    for (const [step, causes] of phases) {
      if (!causes.includes(cause)) continue
      if (!begun.has(step)) begun.set(step, step(run))
      // Up to the first step that waits, the caller sees the effects when the call returns.
      if (begun.get(step) !== undefined) await begun.get(step)
    }
    node.keepAlive.finished()
  }

  /** For a framework that closes its server itself, and would wait forever for an event stream. */
  keepCuttingSubscriptions(): CancelTimer {
    const { clock, drainTimeoutMs } = this.node
    const { connections } = this.servers
    const cutAt = clock.now() + REQUESTS_SHARE * drainTimeoutMs
    return every(clock, SWEEP_MS, () => {
      if (this.isRelaying) {
        if (clock.now() < cutAt) return
        this.warnOfCut(listNames(connections.eventStreams))
      }
      connections.cutSubscriptions()
    })
  }

  describeRequests(): string {
    const { connections } = this.servers
    return listNames([...connections.running, ...(this.isRelaying ? connections.eventStreams : [])])
  }

  warnOfCut(requests: string): void {
    this.warn(
      `The shutdown cuts off requests that are still running: ${requests}. Raise \`drainTimeoutMs\` if they need longer.`,
    )
  }

  warn(text: string): void {
    this.node.leaving.warn(text)
  }

  /** Later plans go first, because what was opened later may depend on what was opened earlier. */
  async callHooks(hook: Hook): Promise<void> {
    const { clock, leaving } = this.node
    for (const plan of this.plans.toReversed()) {
      const run = async (): Promise<true> => {
        await plan[hook]?.()
        return true
      }
      try {
        if (await within(clock, Math.max(SHORTEST_HOOK_MS, this.leftMs), run(), true)) continue
        leaving.warn(`The shutdown no longer waits for ${hook}, which outlasts \`drainTimeoutMs\`.`)
      } catch (error) {
        this.node.failed(`The shutdown's ${hook}`, error)
      }
      this.hasFailed = true
    }
  }
}

function isApplication(given: unknown): boolean {
  const { server, close } = Object(given) as { server?: unknown; close?: unknown }
  return isServer(server) && typeof close === 'function'
}
