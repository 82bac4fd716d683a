import { Buffer } from 'node:buffer'
import { isTrickle } from './arrivals.ts'
import type { FrameOf } from './frame.ts'
import type { LinkLimits } from './limits.ts'
import type { Link } from './link.ts'
import { ITEM_BYTES, REQUESTS_TYPE } from './requests/codec.ts'

/** A large frame of which some parts have arrived. */
interface PartialFrame {
  readonly link: Link
  readonly lane: number
  readonly bytes: number
  readonly parts: Uint8Array[]
  left: number
  /** The bytes that have arrived but that we have not acknowledged yet. */
  unacknowledged: number
  /** Whether memory is reserved for the whole frame. */
  hasRoom: boolean
  /** When the memory was reserved. */
  since: number
  lastPartAt: number
}

/**
 * Reassembles the large frames that peers send in parts. Memory is reserved for a whole frame at
 * once, so that a started frame can always be finished. Until memory is free, we do not acknowledge
 * the frame's parts, which makes the peer wait.
 *
 * The memory use is limited to `reassemblyBytes`, plus `windowBytes` for each frame that is still
 * waiting for memory.
 */
export class Reassembly {
  private readonly limits: LinkLimits
  /** The incomplete frames, in the order in which they began. */
  private readonly frames = new Set<PartialFrame>()
  private reservedBytes = 0

  constructor(limits: LinkLimits) {
    this.limits = limits
  }

  /**
   * Adds a part. Returns the frame once it is complete, or false if the part violates the protocol.
   */
  add(
    now: number,
    link: Link,
    { lane, left, data }: FrameOf<'part'>,
  ): Uint8Array | undefined | false {
    const known = this.frames.values().find((each) => each.link === link && each.lane === lane)
    if (known !== undefined && left === 0 && data.length === 0) {
      this.end(now, known)
      return undefined
    }
    const frame = known ?? this.begin(now, link, lane, left + data.length)
    if (frame === undefined || data.length === 0 || left + data.length !== frame.left) {
      return false
    }
    // Copy the data, which is a view of the socket's buffer.
    frame.parts.push(Buffer.from(data))
    if (frame.parts[0][0] === REQUESTS_TYPE) link.requestParts++
    frame.left = left
    frame.unacknowledged += data.length
    frame.lastPartAt = now
    if (left === 0) {
      this.end(now, frame)
      return Buffer.concat(frame.parts, frame.bytes)
    }
    if (frame.hasRoom) acknowledge(now, frame)
    return frame.unacknowledged <= this.limits.windowBytes ? undefined : false
  }

  closed(now: number, link: Link): void {
    for (const frame of this.frames) if (frame.link === link) this.end(now, frame)
  }

  /**
   * Returns the links on which a frame has not moved for `silenceMs`, or only trickles in. On a slow
   * line, a frame may be waiting behind others that do move. A frame that is waiting for memory does
   * not count, since we are the ones who paused it.
   */
  stalled(now: number): Set<Link> {
    const { limits } = this
    const links = new Set<Link>()
    for (const { link, hasRoom, bytes, left, since, lastPartAt } of this.frames) {
      const hasStopped = now - Math.max(lastPartAt, link.slowAt) >= limits.silenceMs
      if (hasRoom && (hasStopped || isTrickle(bytes - left, now - since, limits))) links.add(link)
    }
    return links
  }

  private begin(now: number, link: Link, lane: number, bytes: number): PartialFrame | undefined {
    const { frameBytes, headersBytes } = this.limits
    // A frame may also have headers and a few more bytes of framing.
    const maxBytes = frameBytes + headersBytes + ITEM_BYTES
    if (lane >= this.limits.lanes || bytes > maxBytes) return undefined
    const frame: PartialFrame = {
      link,
      lane,
      bytes,
      parts: [],
      left: bytes,
      unacknowledged: 0,
      hasRoom: false,
      since: now,
      lastPartAt: now,
    }
    this.frames.add(frame)
    this.makeRoom()
    return frame
  }

  /** Releases a frame that is complete, was cancelled, or was lost with its link. */
  private end(now: number, frame: PartialFrame): void {
    this.frames.delete(frame)
    acknowledge(now, frame)
    if (!frame.hasRoom) return
    this.reservedBytes -= frame.bytes
    for (const next of this.makeRoom()) {
      next.since = now
      next.lastPartAt = now
      acknowledge(now, next)
    }
  }

  /** Reserves memory for waiting frames, oldest first, and returns the frames that got some. */
  private makeRoom(): PartialFrame[] {
    const admitted: PartialFrame[] = []
    for (const frame of this.frames) {
      if (frame.hasRoom) continue
      if (this.reservedBytes + frame.bytes > this.limits.reassemblyBytes) break
      frame.hasRoom = true
      this.reservedBytes += frame.bytes
      admitted.push(frame)
    }
    return admitted
  }
}

function acknowledge(now: number, frame: PartialFrame): void {
  const { link, lane, unacknowledged } = frame
  if (unacknowledged === 0) return
  frame.unacknowledged = 0
  link.send(now, { type: 'taken', lane, bytes: unacknowledged })
}
