import { nextTurn } from '../../common/timing.ts'
import type { Logger } from '../../config/settings.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Servers } from '../../runtime/servers/servers.ts'
import type { Clients, Feature } from '../feature.ts'
import { beginDelay } from './delay.ts'
import type { Leaving } from './leaving.ts'

/** What the phases need of the node. */
export interface StoppingNode {
  readonly clock: Clock
  readonly logger: Logger
  readonly leaving: Leaving
  readonly stopping: { emit(): void }
  readonly view: { retire(): void }
  readonly state: { flush(): void }
  readonly hasLinks: boolean
  updateHealth(): void
  beginLeaving(): void
  callAll(timeoutMs: number, hook: (feature: Feature) => unknown): Promise<void>
  disconnectClients(clients: Clients): Promise<boolean>
  close(): Promise<void>
}

/** What the phases need of the application. */
interface Application {
  readonly servers: Servers
  readonly isServing: boolean
  readonly requestsEndAt: number
  describeRequests(): string
  warnOfCut(requests: string): void
  callHooks(hook: 'beforeLeave' | 'afterLeave'): Promise<void>
}

/**
 * Why the phases run.
 * - `planned`: a signal, after `shutDownOnSignal`.
 * - `unhandled`: a signal that nobody else listens for. The process stays a member until it exits.
 * - `handled`: a signal after which the application, Next.js or an agent goes on to `leave()`.
 */
export type Cause = 'planned' | 'unhandled' | 'handled' | 'leave'

/** One pass through the table. */
export interface Run {
  readonly node: StoppingNode
  readonly shutdown: Application
  /** The time that request handlers get, and the features to wind down their work. */
  readonly graceMs: number
  /** When the delay is over. `totalMs` counts from then. */
  readonly startsAt: number
  readonly totalMs: number
  delay?: Promise<void> | undefined
  /** When the present handover has to end. */
  deadline: number
  /** This run has handed the state over, and nothing has happened since that would change it. */
  isHandedOver: boolean
}

export type Step = (run: Run) => Promise<unknown> | undefined

/** The parts of `drainTimeoutMs` after which the handover begins, and requests are cut off. */
export const HANDOVER_SHARE = 0.2
export const REQUESTS_SHARE = 0.8
/** How long the servers stay open for objects that are moving away. */
const MOVE_MS = 1_000
/** How long an open connection may still bring a request after the servers have closed. */
const LINGER_MS = 250
/** How long a client has to close its side of the connection. */
const CLOSE_MS = 500
/** The time to find a successor and get its state. */
const SUCCESSOR_MS = 3_000
/** A feature needs a moment after the deadline to warn of what it could not hand over. */
const REPORT_MS = 1_500

const ANY: readonly Cause[] = ['planned', 'unhandled', 'handled', 'leave']
/** hearsay ends the process, so it also closes the servers. */
const EXITS: readonly Cause[] = ['planned', 'unhandled']
const LEAVES: readonly Cause[] = ['planned', 'leave']
const ENDS: readonly Cause[] = ['planned', 'unhandled', 'leave']

/**
 * The order in which a process stops, and for which causes each step runs. A step runs once: a
 * `leave()` that follows a signal waits for the steps that have begun, and runs the rest.
 */
export const phases: readonly (readonly [Step, readonly Cause[]])[] = [
  [announceLeave, ['leave']],
  [turnUnready, EXITS],
  [moveObjects, EXITS],
  [serveDuringDelay, EXITS],
  [stopListening, EXITS],
  [waitForShortRequests, EXITS],
  [drain, ANY],
  [findSuccessor, ANY],
  [handOver, ANY],
  [waitForLongRequests, EXITS],
  [finishLateWork, ENDS],
  [disconnectAdapters, ENDS],
  [closeConnections, EXITS],
  [beforeLeave, ['planned']],
  [announceLeave, ['planned']],
  [handOverChanges, ENDS],
  [completeWork, LEAVES],
  [close, LEAVES],
  [afterLeave, ['planned']],
]

/** From here on, `joinCluster` no longer returns this cluster. */
function announceLeave({ node }: Run): undefined {
  node.stopping.emit()
}

function turnUnready(run: Run): undefined {
  const { node, shutdown, startsAt } = run
  node.leaving.isAnnounced = true
  node.updateHealth()
  run.delay = beginDelay(shutdown.servers, node.clock, startsAt - node.clock.now())
}

/** Clients are sent to the process that has an object, so objects go before the port closes. */
function moveObjects({ node, startsAt, totalMs }: Run): Promise<void> {
  return node.callAll(Math.min(MOVE_MS, HANDOVER_SHARE * totalMs), (each) =>
    each.vacate?.(startsAt, startsAt + totalMs),
  )
}

function serveDuringDelay({ delay }: Run): Promise<void> | undefined {
  return delay
}

async function stopListening(run: Run): Promise<void> {
  const { servers } = run.shutdown
  if (servers.size === 0) return
  await run.node.disconnectClients('polling')
  servers.stopListening()
  await untilDisconnected(run, LINGER_MS)
}

/** A process that hands over wins no claims, and a request may need one. */
async function waitForShortRequests(run: Run): Promise<void> {
  const { node, shutdown, startsAt, totalMs } = run
  const deadline = Math.min(startsAt + HANDOVER_SHARE * totalMs, shutdown.requestsEndAt)
  if ((await untilIdle(run, deadline)) || deadline === shutdown.requestsEndAt) return
  node.logger.info(`The shutdown waits for running requests: ${shutdown.describeRequests()}.`)
}

async function drain(run: Run): Promise<void> {
  const { node, graceMs, totalMs } = run
  node.beginLeaving()
  run.deadline = node.leaving.deadlineIn(totalMs)
  // A node whose start failed before it had links has nothing to hand over.
  if (node.hasLinks) await node.callAll(graceMs, (each) => each.drain?.(run.deadline))
}

async function findSuccessor({ node, deadline }: Run): Promise<void> {
  const searchEnd = Math.min(deadline, node.clock.now() + SUCCESSOR_MS)
  if (node.hasLinks) await node.callAll(SUCCESSOR_MS, (each) => each.findSuccessor?.(searchEnd))
}

async function handOver(run: Run): Promise<void> {
  const { node, graceMs, deadline } = run
  if (!node.hasLinks) return
  node.view.retire()
  node.state.flush()
  const leftMs = Math.max(graceMs, deadline - node.clock.now()) + REPORT_MS
  await node.callAll(leftMs, (each) => each.handOver?.(deadline, graceMs))
  run.isHandedOver = true
}

function waitForLongRequests(run: Run): Promise<boolean> {
  return untilIdle(run)
}

/** After a signal that the application handled, it may have begun work that its clients wait for. */
function finishLateWork(run: Run): Promise<void> {
  return handOverChanges(run)
}

async function disconnectAdapters(run: Run): Promise<void> {
  if (await run.node.disconnectClients('all')) run.isHandedOver = false
}

async function closeConnections(run: Run): Promise<void> {
  const { node, shutdown } = run
  const { servers } = shutdown
  if (servers.size === 0 && servers.connections.size === 0) return
  run.isHandedOver = false
  // A connection that was idle may have brought another request meanwhile.
  if (!(await untilIdle(run))) shutdown.warnOfCut(shutdown.describeRequests())
  servers.endConnections()
  await untilDisconnected(run, CLOSE_MS)
  servers.connections.destroy()
  // The application hears of each close while it can still use the cluster.
  await untilDisconnected(run, CLOSE_MS)
  await nextTurn(node.clock)
}

function beforeLeave(run: Run): Promise<void> {
  run.isHandedOver = false
  return run.shutdown.callHooks('beforeLeave')
}

/** Requests, departing clients and hooks may have begun work or changed state since the handover. */
async function handOverChanges(run: Run): Promise<void> {
  if (run.isHandedOver) return
  for (const step of [drain, findSuccessor, handOver]) await step(run)
}

function completeWork({ node, totalMs, deadline }: Run): Promise<void> {
  return node.callAll(totalMs, (each) => each.completeWork?.(deadline))
}

function close({ node }: Run): Promise<void> {
  return node.close()
}

function afterLeave({ shutdown }: Run): Promise<void> {
  return shutdown.callHooks('afterLeave')
}

function untilIdle({ node, shutdown }: Run, deadline = shutdown.requestsEndAt): Promise<boolean> {
  return node.leaving.until(() => !shutdown.isServing, deadline)
}

function untilDisconnected({ node, shutdown }: Run, limitMs: number): Promise<boolean> {
  const { connections } = shutdown.servers
  return node.leaving.until(() => connections.size === 0, node.clock.now() + limitMs)
}
