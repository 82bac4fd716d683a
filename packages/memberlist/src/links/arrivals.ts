import { Buffer } from 'node:buffer'
import type { FrameOf } from './frame.ts'
import type { LinkLimits } from './limits.ts'
import type { Link } from './link.ts'

/** A large frame of which parts have come. */
interface Arrival {
  readonly link: Link
  readonly lane: number
  readonly bytes: number
  readonly parts: Uint8Array[]
  left: number
  /** What came and the peer does not know to be taken. */
  untold: number
  /** There is room for all of it. */
  hasRoom: boolean
  lastPartAt: number
}

/**
 * Puts together what peers send in parts. A frame that begins gets room for all of it, so that it can
 * always be finished. If there is none, the peer is not told that its parts were taken, and waits.
 *
 * Bound: `arrivingBytes`, and `untakenBytes` for each lane that waits.
 */
export class Arrivals {
  private readonly limits: LinkLimits
  /** In the order in which they began. */
  private readonly arrivals = new Set<Arrival>()
  /** By those that have room. */
  private reserved = 0

  constructor(limits: LinkLimits) {
    this.limits = limits
  }

  /** Returns the frame once it is whole. False: the peer does not do as it should. */
  add(
    now: number,
    link: Link,
    { lane, left, data }: FrameOf<'part'>,
  ): Uint8Array | undefined | false {
    const known = [...this.arrivals].find((each) => each.link === link && each.lane === lane)
    if (known !== undefined && left === 0 && data.length === 0) {
      this.end(now, known)
      return undefined
    }
    const arrival = known ?? this.begin(link, lane, left + data.length)
    if (arrival === undefined || data.length === 0 || left + data.length !== arrival.left) {
      return false
    }
    // What came is a view of what the socket read.
    arrival.parts.push(Buffer.from(data))
    arrival.left = left
    arrival.untold += data.length
    arrival.lastPartAt = now
    if (left === 0) {
      this.end(now, arrival)
      return Buffer.concat(arrival.parts, arrival.bytes)
    }
    if (arrival.hasRoom) tellTaken(now, arrival)
    return arrival.untold <= this.limits.untakenBytes ? undefined : false
  }

  closed(now: number, link: Link): void {
    for (const arrival of this.arrivals) if (arrival.link === link) this.end(now, arrival)
  }

  /** Links on which a frame has begun and does not go on, though there is room for it. */
  stalled(now: number): Link[] {
    return [...this.arrivals].flatMap(({ link, hasRoom, lastPartAt }) =>
      hasRoom && now - lastPartAt >= this.limits.silenceMs ? link : [],
    )
  }

  private begin(link: Link, lane: number, bytes: number): Arrival | undefined {
    const { lanes, frameBytes } = this.limits
    if (lane >= lanes || bytes > frameBytes) return undefined
    const arrival: Arrival = {
      link,
      lane,
      bytes,
      parts: [],
      left: bytes,
      untold: 0,
      hasRoom: false,
      lastPartAt: 0,
    }
    this.arrivals.add(arrival)
    this.makeRoom()
    return arrival
  }

  /** It is whole, given up, or lost with its link. */
  private end(now: number, arrival: Arrival): void {
    this.arrivals.delete(arrival)
    tellTaken(now, arrival)
    if (!arrival.hasRoom) return
    this.reserved -= arrival.bytes
    for (const next of this.makeRoom()) {
      next.lastPartAt = now
      tellTaken(now, next)
    }
  }

  /** For those that wait, the first one first. */
  private makeRoom(): Arrival[] {
    const admitted: Arrival[] = []
    for (const arrival of this.arrivals) {
      if (arrival.hasRoom) continue
      if (this.reserved + arrival.bytes > this.limits.arrivingBytes) break
      arrival.hasRoom = true
      this.reserved += arrival.bytes
      admitted.push(arrival)
    }
    return admitted
  }
}

function tellTaken(now: number, arrival: Arrival): void {
  const { link, lane, untold } = arrival
  if (untold === 0) return
  arrival.untold = 0
  link.send(now, { type: 'taken', lane, bytes: untold })
}
