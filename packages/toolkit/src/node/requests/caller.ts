import { detached } from '@hearsay/memberlist/internal'

/** Information about a request, which a handler gets as its second argument. */
export interface Asking {
  /** The name of the member that sent the request. */
  readonly from: string
  /** Aborts when the caller no longer waits for the answer. */
  readonly signal: AbortSignal
  /** @internal */
  readonly headers?: string | undefined
  /** @internal Like `signal.aborted`, without the cost of a signal. */
  readonly isGone?: boolean
}

/**
 * The sender of a request. Its AbortSignal is created on demand, because signals are expensive and
 * rarely used.
 */
export class Caller implements Asking {
  readonly from: string
  readonly headers: string | undefined
  readonly timeoutMs: number
  isGone = false
  /** Called once, when the request is answered or cancelled. */
  onEnd: (() => void) | undefined
  private controller: AbortController | undefined

  constructor(from: string, headers: string | undefined, timeoutMs: number) {
    this.from = from
    this.headers = headers
    this.timeoutMs = timeoutMs
  }

  get signal(): AbortSignal {
    this.controller ??= new AbortController()
    if (this.isGone) this.controller.abort()
    return this.controller.signal
  }

  abort(): void {
    this.isGone = true
    this.end()
    if (this.controller !== undefined) detached(() => this.controller?.abort())
  }

  end(): void {
    const { onEnd } = this
    this.onEnd = undefined
    onEnd?.()
  }
}
