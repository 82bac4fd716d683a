import { encodeFrame } from './frame.ts'
import type { LinkLimits } from './limits.ts'

/** A connection, as whoever drives the links gives it. */
export interface Pipe {
  /** Bytes written that the socket has not taken yet. */
  readonly waitingBytes: number
  write(frame: Uint8Array): void
  close(): void
}

/** A frame that goes out as parts: what has not gone yet. */
export interface Parcel {
  rest: Uint8Array
  isBegun: boolean
}

const NOTHING = new Uint8Array(0)
const LENGTH_BYTES = 4

/**
 * Frames that go out one after the other, in parts. Not more than `untakenBytes` are ahead of what the
 * peer has taken: that is the most that another frame on the same connection has to wait for.
 */
class Lane {
  waitingBytes = 0
  private readonly parcels: Parcel[] = []
  private untaken = 0
  private readonly id: number
  private readonly pipe: Pipe
  private readonly limits: LinkLimits

  constructor(id: number, pipe: Pipe, limits: LinkLimits) {
    this.id = id
    this.pipe = pipe
    this.limits = limits
  }

  add(frame: Uint8Array): Parcel {
    // Where one ends is known by the parts.
    const parcel = { rest: frame.subarray(LENGTH_BYTES), isBegun: false }
    this.waitingBytes += parcel.rest.length
    this.parcels.push(parcel)
    this.advance()
    return parcel
  }

  /** False: the peer takes more than it was sent. */
  taken(bytes: number): boolean {
    if (bytes > this.untaken) return false
    this.untaken -= bytes
    this.advance()
    return true
  }

  giveUp(parcel: Parcel): void {
    const place = this.parcels.indexOf(parcel)
    if (place < 0) return
    if (parcel.isBegun) this.send(0, NOTHING)
    this.waitingBytes -= parcel.rest.length
    this.parcels.splice(place, 1)
    this.advance()
  }

  private advance(): void {
    const { partBytes, untakenBytes } = this.limits
    for (let [parcel] = this.parcels; this.parcels.length > 0; [parcel] = this.parcels) {
      const part = parcel.rest.subarray(0, partBytes)
      if (this.untaken + part.length > untakenBytes) return
      parcel.isBegun = true
      parcel.rest = parcel.rest.subarray(part.length)
      this.waitingBytes -= part.length
      this.untaken += part.length
      this.send(parcel.rest.length, part)
      if (parcel.rest.length > 0) continue
      // Whoever still knows the parcel does not keep its bytes.
      parcel.rest = NOTHING
      this.parcels.shift()
    }
  }

  private send(left: number, data: Uint8Array): void {
    this.pipe.write(encodeFrame({ type: 'part', lane: this.id, left, data }))
  }
}

/**
 * What goes out on a link: small frames at once, large ones as parts with small ones in between. What
 * is said of topics has a lane of its own, in which also small frames wait for a large one in front.
 */
export class Lanes {
  private readonly topics: Lane
  private readonly others: readonly Lane[]
  private readonly pipe: Pipe
  private readonly limits: LinkLimits

  constructor(pipe: Pipe, limits: LinkLimits) {
    this.pipe = pipe
    this.limits = limits
    const lanes = Array.from({ length: limits.lanes }, (_, id) => new Lane(id, pipe, limits))
    ;[this.topics, ...this.others] = lanes
  }

  /** In order, for topics. */
  writeInOrder(frame: Uint8Array): void {
    if (this.isBehind || frame.length > 2 * this.limits.partBytes) this.topics.add(frame)
    else this.pipe.write(frame)
  }

  /** Returns what still waits, if it could not go out at once. */
  write(frame: Uint8Array): Parcel | undefined {
    if (frame.length <= 2 * this.limits.partBytes) {
      this.pipe.write(frame)
      return undefined
    }
    const emptiest = this.others.reduce((one, other) =>
      other.waitingBytes < one.waitingBytes ? other : one,
    )
    return emptiest.add(frame)
  }

  /** It has not gone out whole, and will not. */
  giveUp(parcel: Parcel): void {
    for (const lane of this.others) lane.giveUp(parcel)
  }

  /** False: there is no such lane, or the peer takes more than it was sent. */
  taken(lane: number, bytes: number): boolean {
    return [this.topics, ...this.others].at(lane)?.taken(bytes) === true
  }

  /** Something of a topic waits for the peer to take what is in front. */
  get isBehind(): boolean {
    return this.topics.waitingBytes > 0
  }

  /** In all lanes, and in the socket. */
  get unsentBytes(): number {
    return this.topics.waitingBytes + this.waitingBytes + this.pipe.waitingBytes
  }

  /** Beside topics, whose log has a bound of its own. */
  get waitingBytes(): number {
    return this.others.reduce((sum, lane) => sum + lane.waitingBytes, 0)
  }
}
