import { nextTurn } from '../../common/timing.ts'
import type { Logger } from '../../config/settings.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Servers } from '../../runtime/servers/servers.ts'
import type { Clients, Feature } from '../feature.ts'
import { beginDelay } from './delay.ts'
import type { KeepAlive } from './keep-alive.ts'
import type { Leaving } from './leaving.ts'

/** The parts of the node that the shutdown phases use. */
export interface StoppingNode {
  readonly clock: Clock
  readonly logger: Logger
  readonly leaving: Leaving
  readonly keepAlive: KeepAlive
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

/** The application's servers and hooks, as the shutdown phases use them. */
interface Application {
  readonly servers: Servers
  readonly isServing: boolean
  readonly requestsEndAt: number
  describeRequests(): string
  warnOfCut(requests: string): void
  waitForAbandoned(): Promise<void>
  callHooks(hook: 'beforeLeave' | 'afterLeave'): Promise<void>
}

/**
 * The reason for a shutdown.
 * - `planned`: a signal arrived after the application called `shutDownOnSignal`.
 * - `unhandled`: a signal arrived that has no other listener. The process stays a member until it
 *   exits.
 * - `handled`: a signal arrived that the application, Next.js or an agent handles, and will follow
 *   with `leave()`. This cause is also used when the node:cluster primary disconnects this worker.
 * - `leave`: `leave()` was called.
 */
export type Cause = 'planned' | 'unhandled' | 'handled' | 'leave'

/** The state of one call of `Shutdown.run`, which works through the `phases` table. */
export interface Run {
  readonly node: StoppingNode
  readonly shutdown: Application
  /** How long request handlers get to finish, and features get to wind down their work. */
  readonly graceMs: number
  /** The time at which the shutdown delay ends. `totalMs` is counted from then. */
  readonly startsAt: number
  readonly totalMs: number
  delay?: Promise<void> | undefined
  /** The deadline of the current handover. */
  deadline: number
  /**
   * True if this run has handed over the process's state to its peers, and nothing that could
   * change the state has happened since.
   */
  isHandedOver: boolean
}

export type Step = (run: Run) => Promise<unknown> | undefined

/** The fraction of `drainTimeoutMs` for which running requests may delay the handover. */
export const HANDOVER_SHARE = 0.2
/** The fraction of `drainTimeoutMs` after which running requests are cut off. */
export const REQUESTS_SHARE = 0.8
/**
 * The longest time that the shutdown waits for live objects to move to other processes. It then
 * waits out the rest of `delayMs`, and stops listening.
 */
const MOVE_MS = 1_000
/**
 * How long we wait for another request on an open connection after the servers have stopped
 * listening.
 */
const LINGER_MS = 250
/** How long a client has to close its side of the connection. */
const CLOSE_MS = 500
/**
 * The time allowed for finding a process that can take over our state, and for receiving the state
 * that it publishes about itself.
 */
const SUCCESSOR_MS = 3_000
/**
 * Extra time after the deadline, in which a feature can warn about state that it could not hand
 * over.
 */
const REPORT_MS = 1_500

const ANY: readonly Cause[] = ['planned', 'unhandled', 'handled', 'leave']
/** The causes for which hearsay itself exits the process, and therefore also closes the servers. */
const EXITS: readonly Cause[] = ['planned', 'unhandled']
const LEAVES: readonly Cause[] = ['planned', 'leave']
const ENDS: readonly Cause[] = ['planned', 'unhandled', 'leave']

/**
 * The shutdown steps in order, each with the causes for which it runs. A step in this table is
 * started only once: a `leave()` that follows a signal waits for the steps that have begun, and
 * runs the rest. `finishLateWork` and `handOverChanges` repeat the three handover steps themselves.
 */
export const phases: readonly (readonly [Step, readonly Cause[]])[] = [
  [announceLeave, ['leave']],
  [turnUnready, EXITS],
  [moveObjects, EXITS],
  [serveDuringDelay, EXITS],
  [stopListening, EXITS],
  [waitForShortRequests, EXITS],
  [markRunningWork, EXITS],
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
  [waitForAbandoned, ['unhandled']],
  [finishJobs, ENDS],
  [completeWork, ENDS],
  [refuseNewWork, LEAVES],
  [close, LEAVES],
  [afterLeave, ['planned']],
]

/** Emits `stopping`. From here on, `joinCluster` no longer returns this cluster. */
function announceLeave({ node }: Run): undefined {
  node.stopping.emit()
}

function turnUnready(run: Run): undefined {
  const { node, shutdown, startsAt } = run
  node.leaving.isAnnounced = true
  node.updateHealth()
  run.delay = beginDelay(shutdown.servers, node.clock, startsAt - node.clock.now())
}

/**
 * Moves live objects to other processes before the servers stop listening. Clients are routed to
 * the process that hosts an object, and would otherwise be sent to a closed port.
 */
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

/**
 * Lets short requests finish before the process hands over its state. A request may need to win a
 * claim, and a process cannot win claims once its handover has begun.
 */
async function waitForShortRequests(run: Run): Promise<void> {
  const { node, shutdown, startsAt, totalMs } = run
  const deadline = Math.min(startsAt + HANDOVER_SHARE * totalMs, shutdown.requestsEndAt)
  if ((await untilIdle(run, deadline)) || deadline === shutdown.requestsEndAt) return
  node.logger.info(`The shutdown waits for running requests: ${shutdown.describeRequests()}.`)
}

/** Lets the handover also wait for the jobs that have begun since the signal. */
function markRunningWork({ node }: Run): undefined {
  node.leaving.work.mark()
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

/**
 * Repeats the handover if this run has not done one itself. That happens when the application
 * handled the signal and calls `leave()` later. In between, it may have started new work that
 * clients are waiting for.
 */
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
  // Wait again, because another request may have arrived on an idle connection in the meantime.
  if (!(await untilIdle(run))) shutdown.warnOfCut(shutdown.describeRequests())
  servers.endConnections()
  await untilDisconnected(run, CLOSE_MS)
  servers.connections.destroy()
  // Let the application see each close event while it can still use the cluster.
  await untilDisconnected(run, CLOSE_MS)
  await nextTurn(node.clock)
}

function beforeLeave(run: Run): Promise<void> {
  run.isHandedOver = false
  return run.shutdown.callHooks('beforeLeave')
}

/**
 * Repeats the handover if new work or state may have appeared since the last one. Requests, clients
 * that disconnect, and the application's hooks can all cause that.
 */
async function handOverChanges(run: Run): Promise<void> {
  if (run.isHandedOver) return
  for (const step of [drain, findSuccessor, handOver]) await step(run)
}

/**
 * Waits for handlers whose clients have disconnected, while they can still take locks. Such a
 * handler may have ended unseen, so the process may exit meanwhile if Node has nothing left to do.
 */
async function waitForAbandoned({ node, shutdown }: Run): Promise<void> {
  node.keepAlive.finished()
  await shutdown.waitForAbandoned()
  node.keepAlive.began()
}

/**
 * Takes no new work, and waits for the locks, streams and handlers that have begun during the
 * shutdown. Handlers come second because a job may ask one, and they may leave further jobs behind.
 */
async function finishJobs(run: Run): Promise<void> {
  const { node, graceMs } = run
  const { work } = node.leaving
  work.restrict('finishing')
  await waitForJobs(run, () => !work.hasJobs || work.onlyServesHandlers)
  const handlersEnd = node.leaving.deadlineIn(graceMs)
  await node.callAll(graceMs, (each) => each.finishHandlers?.(handlersEnd))
  await waitForJobs(run, () => !work.hasJobs)
  work.restrict('finished')
}

/** Waits for the last jobs. Meanwhile it admits the held-back calls that a stalled job may need. */
async function waitForJobs({ node, deadline }: Run, isDone: () => boolean): Promise<void> {
  const { clock, leaving } = node
  for (;;) {
    leaving.work.relieveStall()
    if (isDone() || clock.now() >= deadline) return
    await leaving.nextCheck()
  }
}

function completeWork({ node, totalMs, deadline }: Run): Promise<void> {
  return node.callAll(totalMs, (each) => each.completeWork?.(deadline))
}

/**
 * Rejects the calls that were held back. An earlier rejection could end the process while other
 * work was still running. The application gets a turn in which it can still use the cluster, for
 * example to put its job back.
 */
function refuseNewWork({ node }: Run): Promise<void> | undefined {
  const { work } = node.leaving
  const hasCalls = work.heldBack.size > 0
  work.close()
  return hasCalls ? nextTurn(node.clock) : undefined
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
