// Support for Deno, which has its own APIs for signal listeners and for exiting. Node's `process`
// object does not reveal their use.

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
 * True on Deno up to 2.5 without the flag for BroadcastChannel, where opening a channel ends the
 * process.
 */
export const lacksBroadcastChannel = scope.Deno !== undefined && !('BroadcastChannel' in scope)

/** A placeholder for the signal listeners that were added before we started watching. */
const EARLIER: SignalListener = () => undefined

/**
 * The key of the listener table, which all copies of this module share, because only the first copy
 * can detect earlier listeners.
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
  // `process.on` also calls these functions, right after `newListener`. Skip those listeners, since
  // `process.listenerCount` includes them.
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
    // Keep counting the removed listener until the next microtask. A listener that removes itself
    // has handled the signal, and our listener must still see that if it runs afterwards.
    const placeholder = (): void => undefined
    if (known.delete(removed)) known.add(placeholder)
    queueMicrotask(() => known.delete(placeholder))
  }
}

/**
 * Detects existing listeners by adding one of ours. Deno opens a resource only for the first
 * listener of a signal.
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
 * Calls `exiting` in the cases where Deno ends without an `exit` event: `Deno.exit()` and uncaught
 * errors.
 */
export function watchDenoExit(exiting: () => void): void {
  if (scope.Deno === undefined || isWatchingExit) return
  isWatchingExit = true
  let isDispatching = false
  // Wrap `dispatchEvent` to see the outcome, because the application may handle an error in a
  // listener that runs after ours.
  const dispatch = scope.dispatchEvent.bind(scope)
  scope.dispatchEvent = (event) => {
    isDispatching = event.type === 'unload'
    const isUnhandled = dispatch(event)
    isDispatching = false
    if (isUnhandled && isUncaughtError(event)) exiting()
    return isUnhandled
  }
  // Skip an `unload` that comes through `dispatchEvent`. The program has then run out of work, and
  // also gets `exit`.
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
