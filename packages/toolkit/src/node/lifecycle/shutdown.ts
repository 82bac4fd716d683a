import { calls } from '../../common/calls.generated.ts'
import { checkIsOptions, checkOptionsOf } from '../../common/checks.ts'
import { checkFunction, Emitter } from '../../common/emitter.ts'
import { HearsayError } from '../../common/errors.ts'
import { every, within } from '../../common/timing.ts'
import type { Sender } from '../../runtime/hurry.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { isServer, type Server, Servers } from '../../runtime/servers/servers.ts'
import { listNames } from '../health.ts'
import { allowedDelay } from './delay.ts'
import type { KeepAlive } from './keep-alive.ts'
import {
  type Cause,
  HANDOVER_SHARE,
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
  /** Called when the clients have gone. The cluster can still be used. Default: none. */
  readonly beforeLeave?: (() => unknown) | undefined
  /** Called last, when no job, lock or object needs your database any more. Default: none. */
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
/** How long a developer waits for work that may not be running at all. */
const HURRIED_MS = 1_000
/** How long requests hold up a restart by a file watcher. One of them may be a long poll. */
const WATCHED_MS = 2_000

/** What the application has asked of the shutdown, and how far the table of phases has got. */
export class Shutdown {
  readonly servers = new Servers()
  /** Emits when the application asks for the shutdown at a signal. */
  readonly planned: Emitter<[]>
  /** Whether one of the application's hooks has thrown or hung. */
  hasFailed = false
  /** When running requests are cut off. */
  requestsEndAt = 0
  private readonly node: Node
  private readonly plans: ShutdownOptions[] = []
  private readonly begun = new Map<Step, Promise<unknown> | undefined>()
  private sender: Sender = {}
  private delayMs = 0
  private isHurried = false

  constructor(node: Node) {
    this.node = node
    this.planned = new Emitter((error) => node.failed('Listening for signals', error))
    node.closed.add(() => this.servers.stopWatching())
  }

  get isPlanned(): boolean {
    return this.plans.length > 0
  }

  /** Whether a request holds up the phases. */
  get isServing(): boolean {
    const { connections } = this.servers
    const { holdingAgeMs } = this
    return (
      connections.isBusy ||
      this.isRelaying ||
      connections.abandoned.names(holdingAgeMs).length > 0 ||
      connections.mayOweAcknowledgement(holdingAgeMs)
    )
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

  /** How long after its last sign work may still be running whose end cannot be seen. */
  private get maxAgeMs(): number {
    const limitMs = REQUESTS_SHARE * this.node.drainTimeoutMs
    return this.isHurried ? Math.min(limitMs, HURRIED_MS) : limitMs
  }

  /**
   * The age up to which such work holds up the phases now. It gets the time of a short request, from
   * the signal or from its last sign, whichever is later. The rest of the time belongs to the hooks.
   */
  private get holdingAgeMs(): number {
    const { clock, drainTimeoutMs } = this.node
    const { killTimeoutMs = Number.POSITIVE_INFINITY } = this.sender
    const holdMs = Math.min(HANDOVER_SHARE * drainTimeoutMs, (killTimeoutMs - this.delayMs) / 2)
    const { signalledAt = 0 } = this.node.leaving
    return clock.now() < signalledAt + holdMs ? this.maxAgeMs : Math.min(this.maxAgeMs, holdMs)
  }

  private get abandoned(): string[] {
    return this.servers.connections.abandoned.names(this.maxAgeMs)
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
    const plan = calls.copy('Cluster.shutDownOnSignal', options)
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
  signalled(isHurried: boolean, isDelayed: boolean, sender: Sender = {}): void {
    const delayMs = Math.max(0, ...this.plans.map((each) => each.delayMs ?? 0))
    this.delayMs = isDelayed ? allowedDelay(delayMs, sender, this.node.logger) : 0
    const { clock, leaving } = this.node
    leaving.signalledAt = clock.now()
    this.sender = sender
    this.isHurried = isHurried
    leaving.isDeploy = !isHurried
    leaving.killedAt = leaving.signalledAt + (sender.killTimeoutMs ?? Infinity)
  }

  /** Goes through the phases of this cause. It never rejects. */
  async run(cause: Cause, graceMs = GRACE_MS): Promise<void> {
    const { node, begun } = this
    const startsAt = node.clock.now() + (cause === 'planned' ? this.delayMs : 0)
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
    if (cause === 'planned' || cause === 'unhandled') {
      const limitMs = this.sender.isWatcher === true ? WATCHED_MS : totalMs
      this.requestsEndAt = startsAt + Math.min(limitMs, REQUESTS_SHARE * totalMs)
    }
    node.keepAlive.began()
    for (const [step, causes] of phases) {
      if (!causes.includes(cause)) continue
      if (!begun.has(step)) begun.set(step, step(run))
      // Up to the first step that waits, the caller sees the effects when the call returns.
      if (begun.get(step) !== undefined) await begun.get(step)
    }
    node.keepAlive.finished()
  }

  /** The last wait, after the phases. It keeps nothing alive, so a process without work ends. */
  async waitForAbandoned(): Promise<void> {
    if (this.abandoned.length === 0) return
    const { clock, leaving } = this.node
    const seconds = Math.max(0, Math.ceil((this.requestsEndAt - clock.now()) / 1_000))
    this.warn(
      `The shutdown is done, but these handlers have not ended their responses: ${listNames(this.abandoned)}. ` +
        `The process exits when they do or Node has nothing left to do, and in ${seconds} s at the latest.`,
    )
    await leaving.until(() => this.abandoned.length === 0, this.requestsEndAt)
  }

  /** For a framework that closes its server itself, and would wait forever for an event stream. */
  keepCuttingSubscriptions(): CancelTimer {
    const { clock, drainTimeoutMs } = this.node
    const { connections } = this.servers
    const cutAt = clock.now() + REQUESTS_SHARE * drainTimeoutMs
    return every(clock, SWEEP_MS, () => {
      if (clock.now() < cutAt && connections.mayOweAcknowledgement(this.holdingAgeMs)) return
      if (this.isRelaying) {
        if (clock.now() < cutAt) return
        this.warnOfCut(listNames(connections.eventStreams))
      }
      connections.cutSubscriptions()
    })
  }

  describeRequests(): string {
    const { connections } = this.servers
    const relays = this.isRelaying ? connections.eventStreams : []
    const polls = connections.mayOweAcknowledgement(this.holdingAgeMs)
      ? ['a poll of Socket.IO']
      : []
    return listNames([...connections.running, ...this.abandoned, ...relays, ...polls])
  }

  warnOfCut(requests: string): void {
    const advice =
      this.sender.isWatcher === true
        ? `Under a file watcher or after SIGUSR2 they get ${WATCHED_MS / 1_000} s.`
        : 'Raise `drainTimeoutMs` if they need longer.'
    this.warn(`The shutdown cuts off requests that are still running: ${requests}. ${advice}`)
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
