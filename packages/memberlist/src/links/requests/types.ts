import type { Content, OutgoingContent } from '../content.ts'

/**
 * The outcomes of a request. With `value`, the payload is the handler's result. With `threw`, it is
 * the error that the handler threw, or ERR_TOO_LARGE if the response was too large to send. With
 * the other outcomes, no handler ran.
 */
export const responseOutcomes = ['value', 'threw', 'no-handler', 'overload', 'not-owner'] as const
export type ResponseOutcome = (typeof responseOutcomes)[number]

/** The id of a request that gets no response. */
export const ONE_WAY_ID = 0

/**
 * The largest `headroom` that a request may have. The headroom is the factor by which a request may
 * exceed the limits on requests in flight.
 */
export const MAX_HEADROOM = 4

export interface RequestHead {
  readonly handler: string
  /**
   * The routing key by which the caller chose the peer, or undefined if it chose the peer by name.
   */
  readonly key: string | undefined
  readonly timeoutMs: number
  /** Opaque text for the handler. */
  readonly headers?: string | undefined
}

export interface OutgoingRequest extends RequestHead, OutgoingContent {
  /** The factor by which this request may exceed the limits on requests in flight. Default: 1. */
  readonly headroom?: number
  /**
   * If true, `timeoutMs` counts from when data last moved on the link, so that a slow line does not
   * fail the request. Other traffic counts too, so the handler must be one that always responds.
   */
  readonly isTransfer?: boolean | undefined
  /**
   * Receives the result. It is called exactly once, unless the request is cancelled, or is refused
   * before it is queued.
   */
  settle(result: RequestResult): void
}

/** A decoded request. Its `data` is a view that is valid only during the call that delivers it. */
export interface Request extends RequestHead, Content {
  readonly id: number
}

/** A peer's request, which the application responds to once. */
export interface IncomingRequest extends Request {
  readonly from: string
  /** Whether the request still needs a response, because it was neither answered nor cancelled. */
  isOpen: boolean
  /** The application may set this callback, to learn when the caller stops waiting. */
  cancelled: ((isLinkClosed?: boolean) => void) | undefined
}

export interface OutgoingResponse extends OutgoingContent {
  readonly outcome: ResponseOutcome
}

export interface Response extends Content {
  readonly outcome: ResponseOutcome
}

/** The result of a request: the peer's response, or the reason why there is none. */
export type RequestResult =
  | Response
  /** The member left, failed or restarted, or the connection broke. The handler may have run. */
  | { readonly outcome: 'lost' }
  /** The member was gone before the request reached it, or we were leaving. Nothing ran. */
  | { readonly outcome: 'unsent' }
  /** No response came in time. Unless the request was never sent, the handler may have run. */
  | { readonly outcome: 'late'; readonly isUnsent: boolean }

/**
 * How a one-way message treats the data that is waiting for the link's window. Only an `ordered`
 * message may be large.
 * - `trailing`: it stays behind earlier requests of any size, and holds up no later one.
 * - `ordered`: it stays behind earlier small requests.
 * - `unordered`: it takes turns with that data.
 */
export type Priority = 'trailing' | 'ordered' | 'unordered'
