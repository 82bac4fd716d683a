import { encodeFrame } from './frame.ts'
import type { LinkLimits } from './limits.ts'

/** A connection, as the driver of the links provides it. */
export interface Pipe {
  /** Bytes written that the socket has not taken yet. */
  readonly waitingBytes: number
  /** The frame's bytes may be overwritten once `waitingBytes` no longer counts them. */
  write(frame: Uint8Array): void
  close(): void
}

/** A frame that travels in parts. `rest` is what has not been sent yet. */
export interface LargeFrame {
  rest: Uint8Array
  isBegun: boolean
}

const NOTHING = new Uint8Array(0)
const LENGTH_BYTES = 4

/**
 * Sends frames in order, in parts. At most `windowBytes` are unacknowledged, which limits how long
 * another frame on the same connection has to wait.
 */
class Lane {
  waitingBytes = 0
  private readonly frames: LargeFrame[] = []
  private unacknowledged = 0
  private readonly id: number
  private readonly pipe: Pipe
  private readonly limits: LinkLimits

  constructor(id: number, pipe: Pipe, limits: LinkLimits) {
    this.id = id
    this.pipe = pipe
    this.limits = limits
  }

  add(frame: Uint8Array): LargeFrame {
    // The parts carry the length.
    const large = { rest: frame.subarray(LENGTH_BYTES), isBegun: false }
    this.waitingBytes += large.rest.length
    this.frames.push(large)
    this.advance()
    return large
  }

  /** Returns false if the peer acknowledges more than it was sent. */
  taken(bytes: number): boolean {
    if (bytes > this.unacknowledged) return false
    this.unacknowledged -= bytes
    this.advance()
    return true
  }

  cancel(large: LargeFrame): void {
    const index = this.frames.indexOf(large)
    if (index < 0) return
    if (large.isBegun) this.send(0, NOTHING)
    this.waitingBytes -= large.rest.length
    this.frames.splice(index, 1)
    this.advance()
  }

  private advance(): void {
    const { partBytes, windowBytes } = this.limits
    for (let [large] = this.frames; this.frames.length > 0; [large] = this.frames) {
      const part = large.rest.subarray(0, partBytes)
      if (this.unacknowledged + part.length > windowBytes) return
      large.isBegun = true
      large.rest = large.rest.subarray(part.length)
      this.waitingBytes -= part.length
      this.unacknowledged += part.length
      this.send(large.rest.length, part)
      if (large.rest.length > 0) continue
      // A request may keep this object until its response comes.
      large.rest = NOTHING
      this.frames.shift()
    }
  }

  private send(left: number, data: Uint8Array): void {
    this.pipe.write(encodeFrame({ type: 'part', lane: this.id, left, data }))
  }
}

/**
 * Sends small frames at once, and large ones in parts with small ones in between. Topics have a lane
 * of their own, in which small frames wait for a large one before them.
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

  /** Returns the frame's progress if it travels in parts. */
  write(frame: Uint8Array): LargeFrame | undefined {
    if (frame.length <= 2 * this.limits.partBytes) {
      this.pipe.write(frame)
      return undefined
    }
    const emptiest = this.others.reduce((one, other) =>
      other.waitingBytes < one.waitingBytes ? other : one,
    )
    return emptiest.add(frame)
  }

  /** Stops sending a frame that is not complete yet. */
  cancel(large: LargeFrame): void {
    for (const lane of this.others) lane.cancel(large)
  }

  /** Returns false if there is no such lane, or the peer acknowledges more than it was sent. */
  taken(lane: number, bytes: number): boolean {
    return [this.topics, ...this.others].at(lane)?.taken(bytes) === true
  }

  /** Frames of topics wait for an acknowledgement. */
  get isBehind(): boolean {
    return this.topics.waitingBytes > 0
  }

  /** In all lanes, and in the socket. */
  get unsentBytes(): number {
    return this.topics.waitingBytes + this.waitingBytes + this.pipe.waitingBytes
  }

  /** In the lanes for requests and responses. The log limits the lane for topics. */
  get waitingBytes(): number {
    return this.others.reduce((sum, lane) => sum + lane.waitingBytes, 0)
  }
}
