import { encodeFrame } from './frame.ts'
import type { LinkLimits } from './limits.ts'

/** A connection to a peer. The code that does the I/O for the links implements this interface. */
export interface Pipe {
  /** The number of written bytes that the socket has not accepted yet. */
  readonly waitingBytes: number
  /** The total bytes that have arrived, including those of a frame that is still incomplete. */
  readonly arrivedBytes?: number
  /**
   * Writes a frame. The caller may overwrite its bytes once `waitingBytes` no longer counts them.
   */
  write(frame: Uint8Array): void
  close(): void
}

/** A large frame that is sent in parts. `rest` has the bytes that are still unsent. */
export interface LargeFrame {
  rest: Uint8Array
  isBegun: boolean
}

const NOTHING = new Uint8Array(0)
const LENGTH_BYTES = 4

/**
 * A queue of frames that are sent in order, each split into parts. At most `windowBytes` are
 * unacknowledged at a time, which limits how long other frames on the connection have to wait.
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
    // Omit the length prefix, since each part states how many bytes are left.
    const large = { rest: frame.subarray(LENGTH_BYTES), isBegun: false }
    this.waitingBytes += large.rest.length
    this.frames.push(large)
    this.advance()
    return large
  }

  /**
   * Handles the peer's acknowledgement of `bytes` bytes. Returns false if fewer bytes were
   * unacknowledged.
   */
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
      // Release the buffer, since a request may keep this object until its response arrives.
      large.rest = NOTHING
      this.frames.shift()
    }
  }

  private send(left: number, data: Uint8Array): void {
    this.pipe.write(encodeFrame({ type: 'part', lane: this.id, left, data }))
  }
}

/**
 * Multiplexes frames on a connection, so that a large frame does not block the small ones. Small
 * frames are sent at once. Large frames are split into parts, on one of several lanes. Topics have
 * their own lane, in which a small frame waits for an earlier large one to keep the order.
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

  /** Writes a frame of a topic, in order with all earlier topic frames. */
  writeInOrder(frame: Uint8Array): void {
    if (this.isBehind || frame.length > 2 * this.limits.partBytes) this.topics.add(frame)
    else this.pipe.write(frame)
  }

  /** Writes a frame that needs no ordering. Returns its progress if it is sent in parts. */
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

  /**
   * Handles the peer's acknowledgement of `bytes` bytes. Returns false if the lane does not exist,
   * or has fewer unacknowledged bytes than that.
   */
  taken(lane: number, bytes: number): boolean {
    return [this.topics, ...this.others].at(lane)?.taken(bytes) === true
  }

  /** Whether topic frames are queued until the peer acknowledges earlier parts. */
  get isBehind(): boolean {
    return this.topics.waitingBytes > 0
  }

  /** The bytes that are queued in all lanes and in the socket. */
  get unsentBytes(): number {
    return this.topics.waitingBytes + this.waitingBytes + this.pipe.waitingBytes
  }

  /**
   * The bytes queued in the lanes for requests and responses. The topic lane is not counted,
   * because the limit on the publisher's message log covers it.
   */
  get waitingBytes(): number {
    return this.others.reduce((sum, lane) => sum + lane.waitingBytes, 0)
  }
}
