import { fits, HEAD_BYTES } from '../checks.ts'
import { JSON_ARRAY, NO_BYTES } from '../content.ts'
import type { LinkLimits } from '../limits.ts'
import type { Link } from '../link.ts'
import { Batch, type PendingBatches } from './batch.ts'
import { encodeResponses, ITEM_BYTES, type Numbered } from './codec.ts'
import {
  type IncomingRequest,
  MAX_HEADROOM,
  ONE_WAY_ID,
  type OutgoingResponse,
  type Request,
} from './types.ts'

export interface ResponderEffects {
  /** Delivers a peer's request. The application answers it with `LinkRequests.respond`. */
  requested(request: IncomingRequest): void
}

/** An incoming request, with an internal reference to the responder that must answer it. */
export interface LinkedRequest extends IncomingRequest {
  readonly responder: Responder
}

const OVERLOAD: OutgoingResponse = { outcome: 'overload', form: JSON_ARRAY, data: NO_BYTES }
const TOO_LARGE: OutgoingResponse = {
  outcome: 'threw',
  form: JSON_ARRAY,
  data: '{"message":"The answer is too large to be sent.","code":"ERR_TOO_LARGE"}',
}
/** The handler has run, so neither the outcome nor the code may be that of an overload. */
const NO_ROOM: OutgoingResponse = {
  ...TOO_LARGE,
  data: '{"message":"The handler ran, but its answer was dropped, because too much data is waiting for this connection. Ask for fewer large values at once.","code":"ERR_TOO_LARGE"}',
}

/** Handles the requests that arrive on one link, and sends our responses. */
export class Responder {
  readonly link: Link
  /** The requests that are still waiting for the application's response, by id. */
  private readonly open = new Map<number, IncomingRequest>()
  private readonly batch: Batch<Numbered<OutgoingResponse>>
  private readonly limits: LinkLimits
  private readonly batches: PendingBatches
  private readonly effects: ResponderEffects

  constructor(link: Link, limits: LinkLimits, batches: PendingBatches, effects: ResponderEffects) {
    this.link = link
    this.limits = limits
    this.batches = batches
    this.effects = effects
    this.batch = new Batch(limits, (now, items) => link.sendEncoded(now, encodeResponses(items)))
  }

  received(
    now: number,
    { id, handler, key, timeoutMs, headers, form, data, value }: Request,
  ): void {
    const { link } = this
    const isOpen = id !== ONE_WAY_ID
    // Our `bye` has told the caller that it may send this request to another member.
    if (isOpen && link.sentBye) return
    link.lastRequestId = Math.max(link.lastRequestId, id)
    if (isOpen && this.open.size >= MAX_HEADROOM * this.limits.inFlightRequests) {
      this.enqueue(now, id, OVERLOAD)
      return
    }
    // The fields are copied by name, because a spread would cost more than the rest of the request.
    const request: LinkedRequest = {
      id,
      handler,
      key,
      timeoutMs,
      headers,
      form,
      data,
      value,
      from: link.peer.name,
      responder: this,
      isOpen,
      cancelled: undefined,
    }
    this.effects.requested(request)
    if (!request.isOpen) return
    if (link.isOpen) this.open.set(id, request)
    else cancel(request, true)
  }

  /** Sends a response, unless the request needs none. */
  respond(now: number, request: IncomingRequest, response: OutgoingResponse): void {
    if (!request.isOpen) return
    request.isOpen = false
    if (this.open.size > 0) this.open.delete(request.id)
    this.enqueue(now, request.id, this.sendable(response))
  }

  cancel(id: number): void {
    const request = this.open.get(id)
    this.open.delete(id)
    if (request !== undefined) cancel(request, false)
  }

  closed(): void {
    this.batch.take()
    for (const request of this.open.values()) cancel(request, true)
    this.open.clear()
  }

  /** Returns the response, or the error to send in its place if the link has no room for it. */
  private sendable(response: OutgoingResponse): OutgoingResponse {
    const { partBytes, frameBytes, inFlightBytes } = this.limits
    if (!fits(response.data, frameBytes - HEAD_BYTES)) return TOO_LARGE
    if (fits(response.data, 2 * partBytes - ITEM_BYTES)) return response
    return this.link.lanes.waitingBytes > inFlightBytes ? NO_ROOM : response
  }

  private enqueue(now: number, id: number, body: OutgoingResponse): void {
    if (this.batch.add(now, { id, body }, 0)) this.batches.add(this.batch)
  }
}

function cancel(request: IncomingRequest, isLinkClosed: boolean): void {
  request.isOpen = false
  request.cancelled?.(isLinkClosed)
}
