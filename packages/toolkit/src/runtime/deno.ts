// Support for Deno, which has its own APIs for signal listeners and for exiting. Node's `process`
// object does not show whether the application uses those APIs.

type SignalListener = () => void
type Listen = (signal: string, listener: SignalListener) => void

interface DenoGlobal {
  readonly Deno?: {
    addSignalListener: Listen
    removeSignalListener: Listen
    readonly internal?: symbol
  }
  dispatchEvent: (event: Event) => boolean
  addEventListener(type: 'unload', listener: () => void): void
}

const scope = globalThis as unknown as DenoGlobal

/**
 * A stand-in for the Deno signal listeners that the application added before `watchDenoSignals` was
 * called.
 */
const EARLIER: SignalListener = () => undefined

/**
 * The `globalThis` key of the table of Deno signal listeners. If this module is loaded more than
 * once, all copies must share the table, because only the first copy can detect listeners that were
 * added earlier.
 */
const key = Symbol.for('hearsay.deno-signals')
const shared = globalThis as { [key]?: Map<string, Set<SignalListener>> }

/**
 * Whether the application listens for the signal with `Deno.addSignalListener`. Call
 * `watchDenoSignals` first.
 */
export function hasDenoListener(signal: string): boolean {
  return (shared[key]?.get(signal)?.size ?? 0) > 0
}

/**
 * Wraps `Deno.addSignalListener` and `Deno.removeSignalListener` to count listeners, because Deno
 * cannot list them.
 */
export function watchDenoSignals(signals: readonly string[]): void {
  const { Deno } = scope
  if (Deno === undefined || shared[key] !== undefined) return
  const listeners = new Map(
    signals.map((signal) => [signal, new Set(isListenedFor(signal) ? [EARLIER] : [])]),
  )
  shared[key] = listeners
  // On Deno, `process.on` calls `Deno.addSignalListener` internally. We must not count such a
  // listener, because `process.listenerCount` already does. We recognize it by the `newListener`
  // event that comes just before.
  const ofProcess = new WeakSet<SignalListener>()
  let announced: string | symbol | undefined
  process.on('newListener', (event: string | symbol) => {
    announced = event
    queueMicrotask(() => (announced = undefined))
  })
  const { addSignalListener, removeSignalListener } = Deno
  Deno.addSignalListener = (signal, listener) => {
    addSignalListener(signal, listener)
    if (announced === signal) ofProcess.add(listener)
    else listeners.get(signal)?.add(listener)
    announced = undefined
  }
  Deno.removeSignalListener = (signal, listener) => {
    removeSignalListener(signal, listener)
    const known = listeners.get(signal)
    if (known === undefined || ofProcess.has(listener)) return
    const removed = known.has(listener) ? listener : EARLIER
    // A listener may handle a signal and remove itself before our own listener runs. We would then
    // conclude that the application does not handle the signal. So leave a placeholder in the set
    // until the next microtask.
    const placeholder = (): void => undefined
    if (known.delete(removed)) known.add(placeholder)
    queueMicrotask(() => known.delete(placeholder))
  }
}

/**
 * Detects whether the signal already has a Deno listener. Deno opens a resource only for the first
 * listener of a signal, so we add one of ours and check whether the number of resources grows.
 */
function isListenedFor(signal: string): boolean {
  const { Deno } = scope
  if (Deno?.internal === undefined || process.listenerCount(signal) > 0) return false
  const internal = Reflect.get(Deno, Deno.internal) as { core?: { resources?(): object } }
  const count = (): number => Object.keys(internal.core?.resources?.() ?? {}).length
  const before = count()
  try {
    Deno.addSignalListener(signal, EARLIER)
  } catch {
    // This system has no such signal.
    return false
  }
  const isListened = before > 0 && count() === before
  Deno.removeSignalListener(signal, EARLIER)
  return isListened
}

let isWatchingExit = false

/**
 * Calls `exiting` in the cases where Deno exits without emitting `exit` on `process`: `Deno.exit()`
 * and uncaught errors.
 */
export function watchDenoExit(exiting: () => void): void {
  if (scope.Deno === undefined || isWatchingExit) return
  isWatchingExit = true
  let isDispatching = false
  // Wrap `dispatchEvent` to see whether an error event stays unhandled. A listener could not tell,
  // because the application may handle the error in a listener that runs after ours.
  const dispatch = scope.dispatchEvent.bind(scope)
  scope.dispatchEvent = (event) => {
    isDispatching = event.type === 'unload'
    const isUnhandled = dispatch(event)
    isDispatching = false
    if (isUnhandled && isUncaughtError(event)) exiting()
    return isUnhandled
  }
  // `Deno.exit()` fires `unload` without calling our `dispatchEvent`. An `unload` that does pass
  // through it means that the program has run out of work. We ignore that case, because Deno then
  // also emits `exit` on `process`.
  scope.addEventListener('unload', () => {
    if (!isDispatching) exiting()
  })
  process.on('uncaughtExceptionMonitor', (_error, origin) => {
    const isHandled =
      process.listenerCount('uncaughtException') > 0 ||
      process.hasUncaughtExceptionCaptureCallback()
    if (origin === 'unhandledRejection' && !isHandled) exiting()
  })
}

/**
 * Whether the event reports an uncaught error. An `error` event that the application dispatches
 * itself does not end the process.
 */
function isUncaughtError(event: Event): boolean {
  return (
    event.type === 'error' && 'message' in event && String(event.message).startsWith('Uncaught')
  )
}
