import { printWarning } from '@hearsay/memberlist/internal'
import { Emitter } from '../common/emitter.ts'
import { detailOf } from '../common/errors.ts'
import { Expiring } from '../common/expiring.ts'
import type { Logger } from '../config/settings.ts'
import type { Clock } from '../runtime/runtime.ts'

/** A handler may throw for every invalid input, so its errors are logged only once in this time. */
const REPEAT_AFTER_MS = 30_000
const MAX_LOGGED_HANDLERS = 1_024

/** Describes where an error that is passed to the `error` event was thrown. */
export interface ErrorOrigin {
  /**
   * The kind of callback that threw. `cluster` covers all other errors, such as those from a
   * listener of `cluster.on`, from a shutdown hook, or from hearsay itself.
   */
  readonly source: 'topic' | 'presence' | 'map' | 'singleton' | 'object' | 'stream' | 'cluster'
  /**
   * The name of the topic, presence, map or singleton, or the name that was passed to
   * `cluster.objects` or `cluster.streams`.
   */
  readonly name: string | undefined
  /**
   * The text that would have been logged without an `error` listener, such as `A listener of the
   * topic "prices" failed`.
   */
  readonly message: string
}

export interface Source {
  readonly kind: ErrorOrigin['source']
  readonly name?: string
}

/**
 * Passes errors thrown by callbacks to the `error` listeners, or logs them if there are no
 * listeners.
 */
export class Failures {
  readonly listeners: Emitter<[error: unknown, origin: ErrorOrigin]>
  private readonly logger: Logger
  private readonly clock: Clock
  private readonly loggedHandlers = new Expiring(MAX_LOGGED_HANDLERS)

  constructor(logger: Logger, clock: Clock) {
    this.clock = clock
    this.logger = logger
    this.listeners = new Emitter((error) => this.log('A listener for `error` failed', error))
  }

  report(message: string, error: unknown, { kind, name }: Source = { kind: 'cluster' }): void {
    if (this.listeners.size === 0) this.log(message, error)
    else this.listeners.emit(error, { source: kind, name, message })
  }

  /** Logs the error of a handler. Its caller gets the error, so this is no warning. */
  handlerFailed(name: string, from: string, error: unknown): void {
    const now = this.clock.now()
    if (this.loggedHandlers.get(now, name) !== undefined) return
    this.loggedHandlers.set(now, name, { endsAt: now + REPEAT_AFTER_MS })
    try {
      this.logger.debug?.(`"${name}" failed in a call from ${from}: ${detailOf(error)}`)
    } catch {
      // The caller needs its response, even if the logger throws or the error has no text.
    }
  }

  private log(message: string, error: unknown): void {
    try {
      this.logger.warn(`${message}: ${detailOf(error)}`)
    } catch {
      // The logger threw. Do not propagate that, because the remaining listeners still need their
      // event.
      printWarning(message, error)
    }
  }
}
