import { detached, isPromise, onAbort } from '@hearsay/memberlist/internal'
import { checkTiming } from './checks.ts'
import { HearsayError } from './errors.ts'

/** @throws HearsayError ERR_CONFIG: there is no such event */
export function checkEvent(event: string, ...known: readonly string[]): void {
  if (known.includes(event)) return
  const text = `There is no event "${event}" here; the events are ${known.join(', ')}.`
  throw new HearsayError('ERR_CONFIG', text)
}

/**
 * Cancels the subscription or registration that returned it. Call it, or declare it with `using`.
 */
export type Stop = (() => void) & Disposable

export interface ListenerOptions {
  /** The listener is removed when this signal aborts. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Wraps `end` in a `Stop` function.
 * @param signal `end` is also called when this signal aborts
 */
export function stopOf(end: () => unknown, signal?: AbortSignal): Stop {
  const stop = (): void => {
    stopWatching()
    end()
  }
  const stopWatching = onAbort(signal, stop)
  if (signal?.aborted) stop()
  return Object.assign(stop, { [Symbol.dispose]: stop })
}

/**
 * Implements a public `on` method: checks the options and adds the listener.
 * @throws HearsayError ERR_CONFIG
 */
export function listen(add: () => () => unknown, options: ListenerOptions | undefined): Stop {
  checkTiming('on', { ...options })
  return stopOf(add(), options?.signal)
}

/** @throws HearsayError ERR_CONFIG */
export function checkFunction(given: unknown, what: string): void {
  if (typeof given === 'function') return
  throw new HearsayError('ERR_CONFIG', `${what} must be a function, not ${typeof given}.`)
}

interface Listener<Arguments extends readonly unknown[]> {
  readonly call: (...given: Arguments) => unknown
}

/**
 * A set of listeners. An error in one listener affects neither the other listeners nor the process.
 */
export class Emitter<Arguments extends readonly unknown[]> {
  private readonly listeners = new Set<Listener<Arguments>>()
  /**
   * A snapshot of the listeners for `emit`, since listeners may be added or removed while it runs.
   */
  private called: readonly Listener<Arguments>[] | undefined
  private readonly failed: (error: unknown) => void
  private readonly slices: { countAsync(): void } | undefined

  /**
   * @param failed called when a listener throws or rejects
   * @param slices the scheduler that limits how many async callbacks start at once. It is notified
   * whenever a listener returns a promise.
   */
  constructor(failed: (error: unknown) => void, slices?: { countAsync(): void }) {
    this.failed = failed
    this.slices = slices
  }

  get size(): number {
    return this.listeners.size
  }

  /**
   * Adds a listener. The same function may be added twice. The returned function removes the
   * listener, and returns whether the listener was still registered.
   */
  add(call: (...given: Arguments) => unknown): () => boolean {
    const listener = { call }
    this.listeners.add(listener)
    this.called = undefined
    return () => {
      this.called = undefined
      return this.listeners.delete(listener)
    }
  }

  /** Calls each listener outside the caller's async context. */
  emit(...given: Arguments): void {
    this.called ??= [...this.listeners]
    for (const listener of this.called) detached(() => this.call(listener, given))
  }

  private call({ call }: Listener<Arguments>, given: Arguments): void {
    try {
      const result = call(...given)
      if (!isPromise(result)) return
      result.catch(this.failed)
      this.slices?.countAsync()
    } catch (error) {
      this.failed(error)
    }
  }
}
