import { Buffer } from 'node:buffer'
import { PARSED } from '../content.ts'
import type { LargeFrame } from '../lanes.ts'
import type { LinkLimits } from '../limits.ts'
import type { Link, Peer } from '../link.ts'
import { Batch, type PendingBatches } from './batch.ts'
import { encodeRequests, type ReceivedResponse, wholeTimeout } from './codec.ts'
import { InFlight } from './in-flight.ts'
import { ONE_WAY_ID, type OutgoingRequest, type RequestResult } from './types.ts'

interface PendingRequest {
  readonly id: number
  body: OutgoingRequest
  readonly deadline: number
  /** Whether this is a one-way message, which is complete as soon as it is written. */
  readonly isOneWay: boolean
  /** The link to which the request was written, or undefined if it was not written yet. */
  link: Link | undefined
  /** The progress of the request's frame, if that is large and is sent in parts. */
  large: LargeFrame | undefined
}

/**
 * Tracks our requests to one peer. Each request is settled at most once. A request that was
 * completely written is never resent, since its handler may have run, so its outcome is `lost` if
 * its link breaks. A request that was not written yet, or only in part, goes out on the next link.
 *
 * There is one exception. If a link turns out to have died while it was idle, the peer can prove on
 * the next link that it has read none of the requests since. These are then sent again.
 */
export class Requester {
  /**
   * The time at which we give up on all pending requests because the peer has failed. Infinity if
   * no such time is set.
   */
  endsAt = Number.POSITIVE_INFINITY
  /** The link that may have died while it was idle. All requests wait until we know. */
  private doubted: Link | undefined
  private readonly inFlight = new InFlight<PendingRequest>()
  private readonly batch: Batch<PendingRequest>
  private readonly peer: Peer
  private readonly limits: LinkLimits
  private readonly batches: PendingBatches

  constructor(peer: Peer, limits: LinkLimits, batches: PendingBatches) {
    this.peer = peer
    this.limits = limits
    this.batches = batches
    this.batch = new Batch(limits, (now, items) => this.write(now, items))
  }

  get needsLink(): boolean {
    return this.peer.link === undefined && this.inFlight.size > 0
  }

  get isWaiting(): boolean {
    return this.inFlight.size > 0
  }

  /** Queues a request. Returns its id, or undefined if too many requests are in flight. */
  add(now: number, body: OutgoingRequest, isOneWay: boolean): number | undefined {
    const { inFlight, limits } = this
    const bytes = inFlight.bytes + body.data.length
    const { headroom = 1 } = body
    if (inFlight.size >= headroom * limits.inFlightRequests) return undefined
    if (bytes > headroom * limits.inFlightBytes) return undefined
    const deadline = now + wholeTimeout(body.timeoutMs)
    const id = inFlight.nextId()
    const pending = { id, body, deadline, isOneWay, link: undefined, large: undefined }
    inFlight.add(pending)
    if (this.peer.link !== undefined && this.doubted === undefined) this.enqueue(now, pending)
    return id
  }

  /** Cancels a request. Returns true if it was never sent, so that its handler cannot have run. */
  cancel(now: number, id: number): boolean {
    const pending = this.inFlight.remove(id)
    return pending !== undefined && withdraw(now, pending)
  }

  received(response: ReceivedResponse): void {
    const pending = this.inFlight.remove(response.id)
    if (pending === undefined) return
    const { outcome, form, data } = response
    // Copy the bytes, since the caller may read them after the socket has reused its buffer.
    pending.body.settle(form === PARSED ? response : { outcome, form, data: Buffer.from(data) })
  }

  /**
   * Fails the requests that have timed out, or all requests once `endsAt` has passed. Returns the
   * time of the next deadline.
   */
  tick(now: number): number {
    // A peer that cannot be dialled again has probably crashed.
    if (this.peer.link === undefined && this.peer.retries > 1) this.endDoubt(false)
    const isGone = this.endsAt <= now
    if (isGone) this.endsAt = Number.POSITIVE_INFINITY
    let next = this.endsAt
    if (this.inFlight.size === 0) return next
    const expired = this.inFlight.select((pending) => {
      const deadline = this.deadlineOf(pending)
      if (isGone || deadline <= now) return true
      next = Math.min(next, deadline)
      return false
    })
    for (const pending of expired) {
      if (this.inFlight.remove(pending.id) === undefined) continue
      const isUnsent = withdraw(now, pending)
      if (isGone) pending.body.settle({ outcome: isUnsent ? 'unsent' : 'lost' })
      else pending.body.settle({ outcome: 'late', isUnsent })
    }
    return next
  }

  opened(now: number): void {
    if (this.doubted?.instanceId !== this.peer.link?.instanceId) this.endDoubt(false)
    if (this.doubted !== undefined) return
    // A callback may have added a request to the batch since the link opened. Empty the batch, or
    // the loop below would add that request a second time.
    this.batch.take()
    for (const pending of this.inFlight.select(({ link }) => link === undefined)) {
      this.enqueue(now, pending)
    }
  }

  /** @param seen the number of the last `resume` frame that the peer had read when it sent its own */
  resumed(now: number, seen: number): void {
    if (this.doubted === undefined) return
    this.endDoubt(seen === this.doubted.unprovenAfter)
    this.opened(now)
  }

  closed(link: Link): void {
    this.batch.take()
    this.endDoubt(false)
    if (link.unprovenAfter !== undefined && this.isWaiting) this.doubted = link
    else this.detach(link, false)
  }

  /**
   * Fails the remaining requests as `unsent`. Call it when the peer has no link and we have stopped
   * dialling it.
   */
  lost(): void {
    this.endDoubt(false)
    for (const pending of this.inFlight.select()) this.end(pending, { outcome: 'unsent' })
  }

  private endDoubt(isUnread: boolean): void {
    if (this.doubted !== undefined) this.detach(this.doubted, isUnread)
    this.doubted = undefined
  }

  /** Fails the requests that may have arrived on a closed link, and keeps the others for the next. */
  private detach(link: Link, isUnread: boolean): void {
    for (const pending of this.inFlight.select((each) => each.link === link)) {
      if (isUnread || isPartlyUnsent(pending)) pending.link = undefined
      else this.end(pending, { outcome: pending.id > link.unreadAfterId ? 'unsent' : 'lost' })
    }
  }

  private deadlineOf({ body, deadline, large }: PendingRequest): number {
    if (body.isTransfer !== true) return deadline
    // Giving up on a large frame wastes the parts that have crossed, so wait as long as the link.
    const stallTimeoutMs = Math.max(body.timeoutMs, large === undefined ? 0 : this.limits.silenceMs)
    return Math.max(deadline, this.peer.movedAt + stallTimeoutMs)
  }

  private end({ id }: PendingRequest, result: RequestResult): void {
    this.inFlight.remove(id)?.body.settle(result)
  }

  private enqueue(now: number, pending: PendingRequest): void {
    const { handler, key = '', headers = '' } = pending.body
    const headLength = handler.length + key.length + headers.length
    if (this.batch.add(now, pending, headLength)) this.batches.add(this.batch)
  }

  private write(now: number, items: readonly PendingRequest[]): void {
    const { link } = this.peer
    const live = items.filter((pending) => this.inFlight.has(pending))
    if (link === undefined || live.length === 0) return
    link.wake(now)
    const numbered = live.map((each) =>
      each.isOneWay ? { id: ONE_WAY_ID, body: each.body } : each,
    )
    const large = link.sendEncoded(now, encodeRequests(numbered))
    for (const pending of live) this.written(pending, link, large)
  }

  private written(pending: PendingRequest, link: Link, large: LargeFrame | undefined): void {
    pending.link = link
    pending.large = large
    // The request may have to be sent again, and by then the caller may have reused its buffer.
    if (link.unprovenAfter !== undefined) pending.body = withOwnData(pending.body)
    if (pending.isOneWay) this.inFlight.remove(pending.id)
  }
}

/** Cancels an abandoned request at the peer. Returns true if the peer never received all of it. */
function withdraw(now: number, pending: PendingRequest): boolean {
  const { id, link, large } = pending
  if (link === undefined) return true
  if (large !== undefined && isPartlyUnsent(pending)) {
    link.lanes.cancel(now, large)
    return true
  }
  link.send(now, { type: 'cancel', id })
  return false
}

function withOwnData(body: OutgoingRequest): OutgoingRequest {
  if (typeof body.data === 'string') return body
  const data = Buffer.from(body.data)
  return { ...body, data, settle: (result) => body.settle(result) }
}

function isPartlyUnsent({ large }: PendingRequest): boolean {
  return large !== undefined && large.rest.length > 0
}
