import nodeCluster from 'node:cluster'
import { constants } from 'node:os'
import { HearsayError } from '../common/errors.ts'
import { WarningInterval } from '../common/warning-interval.ts'
import { hasDenoListener, watchDenoExit, watchDenoSignals } from './deno.ts'
import { isHurried, type Sender, senderOf } from './hurry.ts'
import { deferExit, nextOwnsExit } from './next-server.ts'
import { OtherListeners, type Reporter } from './other-listeners.ts'
import { type Servers, watchRequests } from './servers/servers.ts'

/** What the end of the process needs from a node. */
interface Leaver {
  readonly linkStates: readonly { readonly waitingBytes: number }[]
  drain(graceMs: number): Promise<void>
  stop(): Promise<void>
  stopNow(timeoutMs: number): void
}

/** How a node stops at a signal. */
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

/** How long the exit of a process may be delayed, so that the others hear of it. */
const GOODBYE_MS = 1_000
/** One Ctrl-C arrives twice under npm: from the terminal, and forwarded. */
const DUPLICATE_MS = 500

/** These always ask the process to end. */
const endSignals: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT']
/**
 * These end it unless the application gives them a meaning. nodemon restarts by SIGUSR2. SIGQUIT,
 * SIGALRM and SIGXCPU are left alone: they are for a process that hangs, where no listener can run.
 */
const otherSignals = ['SIGHUP', 'SIGUSR2', 'SIGPWR'] as const
const signals = [...endSignals, ...otherSignals].filter((signal) => signal in constants.signals)
/** One for each signal, because `process.emit('SIGTERM')` does not pass its name. */
const listeners = new Map(signals.map((signal) => [signal, () => hearSignal(signal)]))

const nodes = new Set<Leaver>()
/** The nodes that hand over at a signal. */
const signalled = new Map<Leaver, Shutdown>()

/**
 * Signal listeners that only exist to end the process, like ours: those of other copies of this
 * module, and those of the package signal-exit, which many tools use. Each of them waits until it
 * is the last one.
 */
const key = Symbol.for('hearsay.signals')
const shared = globalThis as { [key]?: { copies: number } }
shared[key] ??= { copies: 0 }
const listening = shared[key]

/** Set once a signal has begun to end the process. */
let ending: Ending | undefined

/**
 * Tells the others however the process ends, including `process.exit` and running out of work. At a
 * signal it hands over what it owns. If the application does not listen for the signal, we then end
 * the process. Node would do so by itself, but not as the first process of a container.
 * @returns a function that stops watching
 */
export function watchProcessEnd(
  node: Leaver,
  shutdown: Shutdown,
  hearsSignals: boolean,
): () => void {
  if (nodes.size === 0) {
    process.prependListener('exit', guardGoodbye).on('exit', sayGoodbye)
    watchDenoExit(sayGoodbye)
    if (nodeCluster.isWorker) process.on('disconnect', letGo)
  }
  nodes.add(node)
  if (hearsSignals) watchSignals(node, shutdown)
  else shutdown.planned.add(() => watchSignals(node, shutdown))
  const stopWatching = nextOwnsExit() ? watchRequests(shutdown.servers.connections) : undefined
  return () => {
    stopWatching?.()
    if (ending !== undefined) surviveLateCalls(shutdown)
    unwatch(node)
  }
}

function watchSignals(node: Leaver, shutdown: Shutdown): void {
  if (signalled.size === 0) {
    watchDenoSignals(signals)
    listening.copies++
    // Counted first, because a `once` listener is removed before it is called.
    for (const [signal, listener] of listeners) process.prependListener(signal, listener)
  }
  signalled.set(node, shutdown)
}

function unwatch(node: Leaver): void {
  // Without a listener, a duplicate of the signal would kill the process during its clean-up.
  if (ending === undefined && signalled.delete(node) && signalled.size === 0) {
    listening.copies--
    for (const [signal, listener] of listeners) process.off(signal, listener)
  }
  if (nodes.delete(node) && nodes.size === 0) {
    process.off('exit', guardGoodbye).off('exit', sayGoodbye).off('disconnect', letGo)
  }
}

/**
 * A timer or handler of the application may publish between the leave and the exit. If nobody handles
 * that rejection, it would end the process before its goodbye and its clean-up.
 */
function surviveLateCalls(shutdown: Shutdown): void {
  if (process.listenerCount('unhandledRejection') > 0) return
  const warnings = new WarningInterval()
  process.on('unhandledRejection', (error) => {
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
 * The goodbye comes after the application's listeners for `exit`, which may publish. But if one of
 * them calls `process.exit`, Node skips all later ones and offers no other hook. To keep the promise
 * that `process.exit` is a `leave` and not a `fail`, it is wrapped once the exit has begun.
 */
function guardGoodbye(): void {
  const exit = process.exit.bind(process)
  process.exit = (...code) => {
    sayGoodbye()
    return exit(...code)
  }
}

function hearSignal(signal: NodeJS.Signals): void {
  const code = 128 + constants.signals[signal]
  const listeners = process.listenerCount(signal) - listening.copies - signalExitCopies()
  const isHandled = listeners > 0 || hasDenoListener(signal)
  const isEnd = endSignals.includes(signal)
  if (isHandled && !isEnd) return
  if (ending !== undefined) {
    if (ending.others?.hasRaised(signal) === true) return
    // A second signal means that somebody does not want to wait.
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

/** @param code undefined leaves the exit code to the application, as an ordinary end does */
async function end(code: number | undefined, others?: OtherListeners): Promise<void> {
  ending = { since: performance.now(), exit: (now) => process.exit(now), others }
  // It may run out of work while it hands over.
  if (code !== undefined) process.exitCode = code
  const shutdowns = [...signalled.values()]
  await Promise.all(
    shutdowns.map((each) =>
      each.isPlanned ? each.run('planned') : each.run('unhandled', GOODBYE_MS),
    ),
  )
  const hasFailed = shutdowns.some((each) => each.hasFailed)
  if (hasFailed) process.exitCode = 1
  // If Node runs out of work under a top-level `await`, its own code is 13.
  process.exitCode ??= 0
  const handlers = Promise.all(shutdowns.map((each) => each.waitForAbandoned()))
  if (others !== undefined) await others.finish()
  // The channel to the primary or to PM2 is always open, and is no sign of work.
  if (nodeCluster.isWorker || 'pm_id' in process.env) process.channel?.unref?.()
  await handlers
  const until = performance.now() + GOODBYE_MS
  const exit = (): void => {
    // A goodbye cannot overtake what waits, and the others would fear that something is missing.
    const isWaiting = Array.from(nodes).some((node) =>
      node.linkStates.some(({ waitingBytes }) => waitingBytes > 0),
    )
    if (isWaiting && performance.now() < until) setTimeout(exit, 1)
    else process.exit(hasFailed ? 1 : (code ?? process.exitCode))
  }
  exit()
}

/** Next.js finishes its requests and `after` callbacks with the cluster, and then its exit waits. */
function endWithNext(): void {
  const leave = ([node, shutdown]: [Leaver, Shutdown]): Promise<unknown> =>
    shutdown.isPlanned
      ? shutdown.run('planned').then(() => shutdown.waitForAbandoned())
      : node.stop()
  const exit = deferExit(() => Promise.all(Array.from(signalled, leave)))
  ending = { since: performance.now(), exit }
  for (const shutdown of signalled.values()) shutdown.keepCuttingSubscriptions()
  void handOver(signalled.keys())
}

/** The primary of node:cluster no longer needs this worker, which ends when its work is done. */
function letGo(): void {
  void handOver(nodes)
}

async function handOver(leavers: Iterable<Leaver>): Promise<void> {
  await Promise.all(Array.from(leavers, (node) => node.drain(GOODBYE_MS)))
}

/** Old and new releases of signal-exit both keep a visible count of their copies. */
function signalExitCopies(): number {
  const old = (process as { __signal_exit_emitter__?: { count?: number } }).__signal_exit_emitter__
  const emitter = Symbol.for('signal-exit emitter')
  const recent = (globalThis as { [emitter]?: { count?: number } })[emitter]
  return (old?.count ?? 0) + (recent?.count ?? 0)
}
