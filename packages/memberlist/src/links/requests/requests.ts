import type { Alarm } from '../alarm.ts'
import { checkRequest } from '../checks.ts'
import type { Connector } from '../connector.ts'
import type { OutgoingContent } from '../content.ts'
import type { FrameOf } from '../frame.ts'
import type { LinkLimits } from '../limits.ts'
import type { Link, Peer } from '../link.ts'
import { PendingBatches } from './batch.ts'
import { encodeRequests, wholeTimeout } from './codec.ts'
import { Requester } from './requester.ts'
import { type LinkedRequest, Responder, type ResponderEffects } from './responder.ts'
import {
  type IncomingRequest,
  MAX_HEADROOM,
  ONE_WAY_ID,
  type OutgoingRequest,
  type OutgoingResponse,
  type Priority,
} from './types.ts'

export interface RequestEffects extends ResponderEffects {
  /** Requests a call of `LinkRequests.flush` once the currently running code has finished. */
  flushSoon(): void
}

/** Cancels a request. Returns true if it was never sent, so that it cannot have run. */
export type CancelRequest = (now: number) => boolean

type RequestFrame = FrameOf<'requests' | 'responses' | 'cancel'>

/**
 * Routes outgoing and incoming requests over a member's links, with one `Requester` per peer and
 * one `Responder` per link.
 */
export class LinkRequests {
  private readonly requesters = new Map<Peer, Requester>()
  private readonly responders = new Map<Link, Responder>()
  private readonly batches: PendingBatches
  private readonly connector: Connector
  private readonly alarm: Alarm
  private readonly limits: LinkLimits
  private readonly effects: RequestEffects

  constructor(connector: Connector, alarm: Alarm, limits: LinkLimits, effects: RequestEffects) {
    this.connector = connector
    this.alarm = alarm
    this.limits = limits
    this.effects = effects
    this.batches = new PendingBatches(() => effects.flushSoon())
  }

  /**
   * Sends a request, and dials the member if necessary. Returns undefined if too many are in flight.
   * @throws MemberlistError ERR_TOO_LARGE
   */
  request(now: number, name: string, request: OutgoingRequest): CancelRequest | undefined {
    checkRequest(request, this.limits)
    const peer = this.reachable(name)
    if (peer === undefined) {
      request.settle({ outcome: 'unsent' })
      return () => true
    }
    const requester = this.requesterOf(peer)
    const id = requester.add(now, request, false)
    this.alarm.fireAfter(now, wholeTimeout(request.timeoutMs))
    this.connector.dialIfNeeded(now, peer)
    return id === undefined ? undefined : (later) => requester.cancel(later, id)
  }

  /**
   * Sends a request that gets no response. It is dropped if the member is gone, or if no link opens
   * within `oneWayMs`. It is also dropped if too many requests are pending, or if the link has more
   * than `inFlightBytes` of unsent data.
   * @throws MemberlistError ERR_TOO_LARGE
   */
  send(
    now: number,
    name: string,
    handler: string,
    { form, data }: OutgoingContent,
    priority: Priority = 'ordered',
  ): void {
    const { limits } = this
    const request = {
      handler,
      key: undefined,
      timeoutMs: limits.oneWayMs,
      headroom: MAX_HEADROOM,
      form,
      data,
      settle: ignore,
    }
    checkRequest(request, limits)
    const peer = this.reachable(name)
    const link = peer?.link
    if (priority !== 'ordered' && link !== undefined) {
      this.flush(now)
      const frame = encodeRequests([{ id: ONE_WAY_ID, body: request }])
      link.sendOutOfTurn(now, frame, priority)
      return
    }
    if (peer === undefined || (link?.lanes.unsentBytes ?? 0) > limits.inFlightBytes) return
    this.requesterOf(peer).add(now, request, true)
    if (peer.link !== undefined) return
    this.alarm.fireAfter(now, limits.oneWayMs)
    this.connector.dialIfNeeded(now, peer)
  }

  respond(now: number, request: IncomingRequest, response: OutgoingResponse): void {
    const { responder } = request as LinkedRequest
    responder.respond(now, request, response)
    // While we are leaving, flush at once: a `bye` may be written at any time, and must not
    // overtake the response.
    if (this.connector.isLeaving) this.flush(now)
  }

  /** Writes the requests and responses that have been collected. */
  flush(now: number): void {
    this.batches.flush(now)
  }

  received(now: number, link: Link, frame: RequestFrame): void {
    switch (frame.type) {
      case 'requests': {
        const responder = this.responders.get(link)
        // A handler may have caused the link to close.
        for (const request of frame.requests) if (link.isOpen) responder?.received(now, request)
        return
      }
      case 'responses': {
        const requester = this.requesters.get(link.peer)
        for (const response of frame.responses) requester?.received(response)
        return
      }
      case 'cancel':
        this.responders.get(link)?.cancel(frame.id)
    }
  }

  isWaitingFor(peer: Peer): boolean {
    return this.requesters.get(peer)?.isWaiting === true
  }

  resumed(now: number, link: Link, seen: number): void {
    this.requesters.get(link.peer)?.resumed(now, seen)
  }

  needsLink(peer: Peer): boolean {
    return this.requesters.get(peer)?.needsLink === true
  }

  /** Sets the time at which all pending requests to the peer fail, even if its link stays open. */
  endAt(peer: Peer, at: number): void {
    const requester = this.requesters.get(peer)
    if (requester !== undefined) requester.endsAt = at
  }

  /** Fails the requests that have timed out. */
  tick(now: number): void {
    let next = Number.POSITIVE_INFINITY
    for (const requester of this.requesters.values()) next = Math.min(next, requester.tick(now))
    this.alarm.fireAfter(now, next - now)
  }

  opened(now: number, link: Link): void {
    this.responders.set(link, new Responder(link, this.limits, this.batches, this.effects))
    this.requesters.get(link.peer)?.opened(now)
  }

  closed(link: Link): void {
    this.requesters.get(link.peer)?.closed(link)
    this.responders.get(link)?.closed()
    this.responders.delete(link)
  }

  /** Fails the pending requests to a peer that has no link, and that we no longer dial. */
  lost(peer: Peer): void {
    const requester = this.requesters.get(peer)
    this.requesters.delete(peer)
    requester?.lost()
  }

  /** Returns the peer if it has a link or may get one. */
  private reachable(name: string): Peer | undefined {
    const peer = this.connector.peers.get(name)
    const mayDial = peer?.isPresent === true && !this.connector.isLeaving
    return mayDial || peer?.link !== undefined ? peer : undefined
  }

  private requesterOf(peer: Peer): Requester {
    const known = this.requesters.get(peer)
    if (known !== undefined) return known
    const requester = new Requester(peer, this.limits, this.batches)
    this.requesters.set(peer, requester)
    return requester
  }
}

function ignore(): void {
  // A one-way message has no result.
}
