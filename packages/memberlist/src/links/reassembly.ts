import { Buffer } from 'node:buffer'
import type { FrameOf } from './frame.ts'
import type { LinkLimits } from './limits.ts'
import type { Link } from './link.ts'
import { ITEM_BYTES } from './requests/codec.ts'

/** A large frame of which some parts have arrived. */
interface PartialFrame {
  readonly link: Link
  readonly lane: number
  readonly bytes: number
  readonly parts: Uint8Array[]
  left: number
  /** Bytes that have arrived and are not acknowledged yet. */
  unacknowledged: number
  /** There is room for all of it. */
  hasRoom: boolean
  lastPartAt: number
}

/**
 * Reassembles the frames that peers send in parts. Room is reserved for a whole frame, so that it can
 * always be finished. Until there is room, its parts are not acknowledged, and the peer waits.
 *
 * Bound: `reassemblyBytes`, and `windowBytes` for each lane that waits.
 */
export class Reassembly {
  private readonly limits: LinkLimits
  /** In the order in which they began. */
  private readonly frames = new Set<PartialFrame>()
  private reservedBytes = 0

  constructor(limits: LinkLimits) {
    this.limits = limits
  }

  /** Returns the frame once it is whole. Returns false if the part breaks the protocol. */
  add(
    now: number,
    link: Link,
    { lane, left, data }: FrameOf<'part'>,
  ): Uint8Array | undefined | false {
    const known = [...this.frames].find((each) => each.link === link && each.lane === lane)
    if (known !== undefined && left === 0 && data.length === 0) {
      this.end(now, known)
      return undefined
    }
    const frame = known ?? this.begin(link, lane, left + data.length)
    if (frame === undefined || data.length === 0 || left + data.length !== frame.left) {
      return false
    }
    // The data is a view of the socket's buffer.
    frame.parts.push(Buffer.from(data))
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

  /** Links on which a frame has begun and does not go on, though there is room for it. */
  stalled(now: number): Link[] {
    return [...this.frames].flatMap(({ link, hasRoom, lastPartAt }) =>
      hasRoom && now - lastPartAt >= this.limits.silenceMs ? link : [],
    )
  }

  private begin(link: Link, lane: number, bytes: number): PartialFrame | undefined {
    const { lanes, frameBytes, headersBytes } = this.limits
    // Version 3 adds headers and a few bytes to the largest content of the earlier ones.
    const mostBytes = frameBytes + (link.version < 3 ? 0 : headersBytes + ITEM_BYTES)
    if (lane >= lanes || bytes > mostBytes) return undefined
    const frame: PartialFrame = {
      link,
      lane,
      bytes,
      parts: [],
      left: bytes,
      unacknowledged: 0,
      hasRoom: false,
      lastPartAt: 0,
    }
    this.frames.add(frame)
    this.makeRoom()
    return frame
  }

  /** The frame is complete, cancelled, or lost with its link. */
  private end(now: number, frame: PartialFrame): void {
    this.frames.delete(frame)
    acknowledge(now, frame)
    if (!frame.hasRoom) return
    this.reservedBytes -= frame.bytes
    for (const next of this.makeRoom()) {
      next.lastPartAt = now
      acknowledge(now, next)
    }
  }

  /** Reserves room for waiting frames, oldest first, and returns those that got it. */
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
