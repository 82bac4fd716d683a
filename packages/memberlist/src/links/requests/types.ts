import type { Content, OutgoingContent } from '../content.ts'

/** `value`: the handler returned the content; `threw`: it threw it. With the others nothing ran. */
export const responseOutcomes = ['value', 'threw', 'no-handler', 'overload', 'not-owner'] as const
export type ResponseOutcome = (typeof responseOutcomes)[number]

/** The id of a request that gets no response. */
export const ONE_WAY_ID = 0

/** The largest `headroom` that a request may have. */
export const MOST_HEADROOM = 4

export interface RequestHead {
  readonly handler: string
  /** The peer is chosen because it owns this key. Undefined if it is addressed by name. */
  readonly key: string | undefined
  readonly timeoutMs: number
  /** Opaque text for the handler. Peers before version 3 get the request without it. */
  readonly headers?: string | undefined
}

export interface OutgoingRequest extends RequestHead, OutgoingContent {
  /** The factor by which it may exceed the limits of requests in flight. Default 1. */
  readonly headroom?: number
  /** Called once, unless the request is cancelled. */
  settle(result: RequestResult): void
}

/** A request as it was read. Its `data` is a view, valid only until the call that got it returns. */
export interface Request extends RequestHead, Content {
  readonly id: number
}

/** A peer's request, which the application responds to once. */
export interface IncomingRequest extends Request {
  readonly from: string
  /** It still needs a response: it has none, and was not cancelled. */
  isOpen: boolean
  /** The application may set this, to learn that the caller no longer waits. */
  cancelled: (() => void) | undefined
}

export interface OutgoingResponse extends OutgoingContent {
  readonly outcome: ResponseOutcome
}

export interface Response extends Content {
  readonly outcome: ResponseOutcome
}

/** How a request ended. */
export type RequestResult =
  | Response
  /** The member left, failed or restarted, or the connection broke. The handler may have run. */
  | { readonly outcome: 'lost' }
  /** The member was gone before the request was sent, so nothing ran. */
  | { readonly outcome: 'unsent' }
  /** No response came in time. Unless the request was never sent, the handler may have run. */
  | { readonly outcome: 'late'; readonly isUnsent: boolean }
