import { detached } from '@hearsay/memberlist/internal'
import { checkOptionsOf } from './checks.ts'
import { HearsayError } from './errors.ts'
import { onAbort } from './shared-signal.ts'

/** @throws HearsayError ERR_CONFIG: there is no such event */
export function checkEvent(event: string, ...known: readonly string[]): void {
  if (known.includes(event)) return
  const text = `There is no event "${event}" here; there is ${known.join(', ')}.`
  throw new HearsayError('ERR_CONFIG', text)
}

/** Ends what returned it. Call it, or declare it with `using`. */
export type Stop = (() => void) & Disposable

export interface ListenerOptions {
  /** Removes the listener when it aborts. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** @param signal ends it, too */
export function stopOf(end: () => unknown, signal?: AbortSignal): Stop {
  const stop = (): void => {
    stopWatching?.()
    end()
  }
  const stopWatching = signal === undefined || signal.aborted ? undefined : onAbort(signal, stop)
  if (signal?.aborted) stop()
  return Object.assign(stop, { [Symbol.dispose]: stop })
}

/** Adds a listener of the application, for a method `on`. @throws HearsayError ERR_CONFIG */
export function listen(add: () => () => unknown, options: ListenerOptions | undefined): Stop {
  checkOptionsOf('on', { ...options }, 'signal')
  return stopOf(add(), options?.signal)
}

/** @throws HearsayError ERR_CONFIG */
export function checkFunction(given: unknown, what = 'A listener'): void {
  if (typeof given === 'function') return
  throw new HearsayError('ERR_CONFIG', `${what} must be a function, not ${typeof given}.`)
}

interface Listener<Arguments extends readonly unknown[]> {
  readonly call: (...given: Arguments) => unknown
}

/** Listeners. An error in one of them affects neither the others nor the process. */
export class Emitter<Arguments extends readonly unknown[]> {
  private readonly listeners = new Set<Listener<Arguments>>()
  /** A copy, since listeners may come and go while they are called. */
  private called: readonly Listener<Arguments>[] | undefined
  private readonly failed: (error: unknown) => void
  private readonly slices: { countAsync(): void } | undefined

  /**
   * @param failed called when a listener throws or rejects
   * @param slices is notified of each listener that returns a promise
   */
  constructor(failed: (error: unknown) => void, slices?: { countAsync(): void }) {
    this.failed = failed
    this.slices = slices
  }

  get size(): number {
    return this.listeners.size
  }

  /**
   * The same function may be added twice. Returns a function that removes it and says if it was
   * there.
   */
  add(call: (...given: Arguments) => unknown): () => boolean {
    checkFunction(call)
    const listener = { call }
    this.listeners.add(listener)
    this.called = undefined
    return () => {
      this.called = undefined
      return this.listeners.delete(listener)
    }
  }

  /** Calls each listener outside the async context of whoever emits. */
  emit(...given: Arguments): void {
    this.called ??= [...this.listeners]
    for (const listener of this.called) detached(() => this.call(listener, given))
  }

  private call({ call }: Listener<Arguments>, given: Arguments): void {
    try {
      const result = call(...given)
      if (!(result instanceof Promise)) return
      result.catch(this.failed)
      this.slices?.countAsync()
    } catch (error) {
      this.failed(error)
    }
  }
}
