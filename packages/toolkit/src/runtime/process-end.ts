import nodeCluster from 'node:cluster'
import { constants } from 'node:os'
import { HearsayError } from '../common/errors.ts'
import { WarningInterval } from '../common/warning-interval.ts'
import { hasDenoListener, watchDenoExit, watchDenoSignals } from './deno.ts'
import { isHurried, type Sender, senderOf } from './hurry.ts'
import { deferExit, nextOwnsExit } from './next-server.ts'
import { OtherListeners, type Reporter } from './other-listeners.ts'
import { type Servers, watchRequests } from './servers/servers.ts'

/** The parts of a node that are used when the process ends. */
interface LeavingNode {
  readonly linkStates: readonly { readonly waitingBytes: number }[]
  drain(graceMs: number): Promise<void>
  stop(): Promise<void>
  stopNow(timeoutMs: number): void
}

/** The parts of a node's `Shutdown` that are used when a signal arrives. */
interface Shutdown extends Reporter {
  readonly servers: Servers
  /** Whether the application has called `shutDownOnSignal`. */
  readonly isPlanned: boolean
  readonly planned: { add(listener: () => void): unknown }
  readonly hasFailed: boolean
  signalled(isHurried: boolean, isDelayed: boolean, sender: Sender): void
  run(cause: 'planned' | 'unhandled', graceMs?: number): Promise<void>
  waitForAbandoned(): Promise<void>
  keepCuttingSubscriptions(): unknown
}

interface Ending {
  readonly since: number
  readonly exit: (code: number) => void
  readonly others?: OtherListeners | undefined
}

/** How long the exit may be delayed in order to notify the peers. */
const GOODBYE_MS = 1_000
/**
 * A repeated signal within this time is ignored. Under npm, one Ctrl-C arrives twice: from the
 * terminal, and forwarded by npm.
 */
const DUPLICATE_MS = 500

/** The signals that always start a shutdown, even if the application also listens for them. */
const endSignals: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT']
/**
 * These signals start a shutdown only if the application does not listen for them. nodemon sends
 * SIGUSR2 to restart a process.
 *
 * SIGQUIT, SIGALRM and SIGXCPU are left out on purpose, because they must be able to kill a hung
 * process. A listener would disable that default action, and could not run itself.
 */
const otherSignals = ['SIGHUP', 'SIGUSR2', 'SIGPWR'] as const
const signals = [...endSignals, ...otherSignals].filter((signal) => signal in constants.signals)
/**
 * Each signal has its own listener, because `process.emit('SIGTERM')` does not pass the signal's
 * name.
 */
const listeners = new Map(signals.map((signal) => [signal, () => onSignal(signal)]))

const nodes = new Set<LeavingNode>()
/** The nodes that hand over their state when a shutdown signal arrives. */
const signalled = new Map<LeavingNode, Shutdown>()

/**
 * This module may be loaded several times. The copies that listen for signals count themselves
 * under this `globalThis` key. That way, no copy mistakes another copy's listener for one of the
 * application's. We also discount the listeners of signal-exit, a package that kills the process
 * only if no other listener exists.
 */
const key = Symbol.for('hearsay.signals')
const shared = globalThis as { [key]?: { copies: number } }
shared[key] ??= { copies: 0 }
const listening = shared[key]

/** Set once a signal has started a shutdown after which the process exits. */
let ending: Ending | undefined

/**
 * Makes sure that the peers are notified whenever the process exits in a way that still lets it run
 * code. That includes `process.exit` and running out of work.
 *
 * Signals are watched if `handlesSignals` is true, or once the application calls
 * `shutDownOnSignal`. On a signal, the node hands over its work and state. If the application does
 * not listen for the signal, we then exit the process. This matches Node's default behaviour,
 * except that Node ignores the signal as PID 1 in a container.
 * @returns a function that stops watching
 */
export function watchProcessEnd(
  node: LeavingNode,
  shutdown: Shutdown,
  handlesSignals: boolean,
): () => void {
  if (nodes.size === 0) {
    process.prependListener('exit', guardGoodbye).on('exit', sayGoodbye)
    watchDenoExit(sayGoodbye)
    if (nodeCluster.isWorker) process.on('disconnect', onPrimaryDisconnect)
  }
  nodes.add(node)
  if (handlesSignals) watchSignals(node, shutdown)
  else shutdown.planned.add(() => watchSignals(node, shutdown))
  const stopWatching = nextOwnsExit() ? watchRequests(shutdown.servers.connections) : undefined
  return () => {
    stopWatching?.()
    unwatch(node)
  }
}

function watchSignals(node: LeavingNode, shutdown: Shutdown): void {
  if (signalled.size === 0) {
    watchDenoSignals(signals)
    listening.copies++
    // Prepend our listener, because it counts the application's listeners. If it ran after a `once`
    // listener, that listener would already have been removed.
    for (const [signal, listener] of listeners) process.prependListener(signal, listener)
  }
  signalled.set(node, shutdown)
}

function unwatch(node: LeavingNode): void {
  // Keep the listeners during a shutdown. Otherwise a duplicate signal would kill the process
  // during its clean-up.
  if (ending === undefined && signalled.delete(node) && signalled.size === 0) {
    listening.copies--
    for (const [signal, listener] of listeners) process.off(signal, listener)
  }
  if (nodes.delete(node) && nodes.size === 0) {
    process.off('exit', guardGoodbye).off('exit', sayGoodbye).off('disconnect', onPrimaryDisconnect)
  }
}

/**
 * Turns unhandled ERR_CLOSED rejections into warnings. A timer or handler of the application may
 * call a feature that has already stopped, and that rejection would otherwise crash the process
 * before its goodbye and clean-up.
 */
function surviveLateCalls(shutdown: Shutdown): void {
  // With these flags no rejection ends the process, so our listener must not throw one either.
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
  if (/--unhandled-rejections[= ](warn|none)/.test(flags)) return
  if (process.listenerCount('unhandledRejection') > 0) return
  const warnings = new WarningInterval()
  process.on('unhandledRejection', (error) => {
    // A listener that the application has added since the signal decides in our place.
    if (process.listenerCount('unhandledRejection') > 1) return
    if (!(error instanceof HearsayError && error.code === 'ERR_CLOSED')) throw error
    if (!warnings.admit(performance.now())) return
    shutdown.warn(
      `${error.message} In \`beforeLeave\`, await the handler or stop the timer that made this call. Further late calls are not logged for a minute.`,
    )
  })
}

function sayGoodbye(): void {
  for (const node of nodes) {
    nodes.delete(node)
    node.stopNow(GOODBYE_MS)
  }
}

/**
 * Wraps `process.exit` once the exit has begun, so that the goodbye is always sent. The `exit`
 * listeners that were added before ours run first, so they can still publish. But if one of them
 * calls `process.exit`, Node skips the remaining listeners, and the peers would see a `fail`
 * instead of a `leave`.
 */
function guardGoodbye(): void {
  const exit = process.exit.bind(process)
  process.exit = (...code) => {
    sayGoodbye()
    return exit(...code)
  }
}

function onSignal(signal: NodeJS.Signals): void {
  const code = 128 + constants.signals[signal]
  const listeners = process.listenerCount(signal) - listening.copies - signalExitCopies()
  const isHandled = listeners > 0 || hasDenoListener(signal)
  const isEnd = endSignals.includes(signal)
  if (isHandled && !isEnd) return
  if (ending !== undefined) {
    if (ending.others?.hasRaised(signal) === true) return
    // A second signal means that the user does not want to wait.
    if (performance.now() - ending.since > DUPLICATE_MS) ending.exit(code)
    return
  }
  const shutdowns = [...signalled.values()]
  const sender = senderOf(signal)
  const isInHurry = isHurried(signal, sender)
  const isNext = isHandled && nextOwnsExit()
  for (const each of shutdowns) each.signalled(isInHurry, isEnd && !isInHurry && !isNext, sender)
  const planned = shutdowns.find((each) => each.isPlanned)
  if (isNext) endWithNext()
  else if (planned === undefined) void (isHandled ? handOver(signalled.keys()) : end(code))
  else if (isHandled) void end(undefined, new OtherListeners(signal, listeners, isInHurry, planned))
  else void end(isEnd ? undefined : code)
}

/**
 * @param code the exit code, or undefined to keep the application's own code, as in a normal exit
 */
async function end(code: number | undefined, others?: OtherListeners): Promise<void> {
  ending = { since: performance.now(), exit: (now) => process.exit(now), others }
  // Set the exit code now, because Node may run out of work and exit during the handover.
  if (code !== undefined) process.exitCode = code
  const shutdowns = [...signalled.values()]
  for (const each of shutdowns) surviveLateCalls(each)
  const planned = shutdowns.filter((each) => each.isPlanned)
  // A default shutdown waits for abandoned handlers within its phases.
  if (planned.length === 0) unrefChannel()
  await Promise.all(
    shutdowns.map((each) =>
      each.isPlanned ? each.run('planned') : each.run('unhandled', GOODBYE_MS),
    ),
  )
  const hasFailed = shutdowns.some((each) => each.hasFailed)
  if (hasFailed) process.exitCode = 1
  // Without an explicit code, Node exits with 13 if it runs out of work during a top-level `await`.
  process.exitCode ??= 0
  const handlers = Promise.all(planned.map((each) => each.waitForAbandoned()))
  if (others !== undefined) await others.finish()
  unrefChannel()
  await handlers
  const until = performance.now() + GOODBYE_MS
  const exit = (): void => {
    // Wait briefly until the links have sent their queued data. Our goodbye would be queued behind
    // that data and get lost, and the peers would then report that they may have missed messages.
    const isWaiting = Array.from(nodes).some((node) =>
      node.linkStates.some(({ waitingBytes }) => waitingBytes > 0),
    )
    if (isWaiting && performance.now() < until) setTimeout(exit, 1)
    else process.exit(hasFailed ? 1 : (code ?? process.exitCode))
  }
  exit()
}

/** The IPC channel to the cluster primary or PM2 is always open, and would keep the process alive. */
function unrefChannel(): void {
  if (nodeCluster.isWorker || 'pm_id' in process.env) process.channel?.unref?.()
}

/**
 * Runs the shutdown in a Next.js server. Next.js finishes its requests and `after` callbacks while
 * the cluster is still usable, and its call to `process.exit` then waits for our shutdown.
 */
function endWithNext(): void {
  const leave = ([node, shutdown]: [LeavingNode, Shutdown]): Promise<unknown> =>
    shutdown.isPlanned
      ? shutdown.run('planned').then(() => shutdown.waitForAbandoned())
      : node.stop()
  const exit = deferExit(() => Promise.all(Array.from(signalled, leave)))
  ending = { since: performance.now(), exit }
  for (const shutdown of signalled.values()) {
    surviveLateCalls(shutdown)
    shutdown.keepCuttingSubscriptions()
  }
  void handOver(signalled.keys())
}

/**
 * Hands over work and state when the node:cluster primary disconnects this worker. The worker then
 * exits by itself once its work is done.
 */
function onPrimaryDisconnect(): void {
  void handOver(nodes)
}

async function handOver(leavingNodes: Iterable<LeavingNode>): Promise<void> {
  await Promise.all(Array.from(leavingNodes, (node) => node.drain(GOODBYE_MS)))
}

/**
 * Counts the loaded copies of signal-exit. Its old and new releases keep their counts in different
 * places.
 */
function signalExitCopies(): number {
  const old = (process as { __signal_exit_emitter__?: { count?: number } }).__signal_exit_emitter__
  const emitter = Symbol.for('signal-exit emitter')
  const recent = (globalThis as { [emitter]?: { count?: number } })[emitter]
  return (old?.count ?? 0) + (recent?.count ?? 0)
}
