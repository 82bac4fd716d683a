import { Buffer } from 'node:buffer'

const MIN_SEGMENT_BYTES = 512
/** A full log has about this many segments. */
const SEGMENTS = 16

/**
 * The byte counters of a link to a peer. A link sends frames straight from the log's buffers, in
 * order, so these counters show when a buffer can be reused.
 */
export interface Sender {
  /** The total number of bytes that were passed to the link for sending in order. */
  readonly givenBytes: number
  /** At least this many of the `givenBytes` have been sent, so their memory can be reused. */
  readonly releasedBytes: number
}

/** A buffer that holds consecutive frames of the log. */
export class Segment {
  readonly buffer: Buffer
  usedBytes = 0
  frames = 0
  /**
   * Shows when each link has finished with this buffer. The value is the position in the link's
   * output at which its last frame from this buffer ends. See `Sender`.
   */
  private readonly marks = new Map<Sender, number>()
  private isPinned = false

  constructor(bytes: number) {
    this.buffer = Buffer.allocUnsafeSlow(bytes)
  }

  /** Records that a frame in this buffer has just been passed to the link for sending. */
  markInUseBy(sender: Sender): void {
    this.marks.set(sender, sender.givenBytes)
  }

  /**
   * Stops tracking a link. If the link has not yet sent all its frames from this buffer, the buffer
   * is never reused, since even a closed socket may still send them.
   */
  forget(sender: Sender): void {
    this.isPinned ||= sender.releasedBytes < (this.marks.get(sender) ?? 0)
    this.marks.delete(sender)
  }

  /**
   * Empties the segment. Returns false if it must not be reused, since a socket may still need it.
   */
  reset(): boolean {
    for (const sender of this.marks.keys()) this.forget(sender)
    this.usedBytes = 0
    return !this.isPinned
  }
}

/**
 * Allocates the memory for the log's frames, from reusable segments. A separate buffer for each
 * frame would live long enough to need a full garbage collection. Segments grow with the log, so a
 * quiet publisher uses little memory.
 */
export class Ring {
  /** The segment that holds the latest frame. */
  current = new Segment(0)
  /** The total size of the frames in the log. */
  bytes = 0
  private readonly inUse = new Set<Segment>()
  private spares: Segment[] = []
  private readonly maxSegmentBytes: number

  constructor(logBytes: number) {
    this.maxSegmentBytes = logBytes / SEGMENTS
  }

  /** Allocates memory for a frame. Afterwards, `current` is the segment that contains it. */
  readonly allocate = (bytes: number): Buffer => {
    if (this.current.usedBytes + bytes > this.current.buffer.length) {
      this.current = this.nextSegment(bytes)
      this.inUse.add(this.current)
    }
    const { current } = this
    current.frames++
    current.usedBytes += bytes
    this.bytes += bytes
    return current.buffer.subarray(current.usedBytes - bytes, current.usedBytes)
  }

  /**
   * Releases a frame's memory. Frames must be released in order, and the latest frame must never be
   * released.
   */
  release(segment: Segment, frameBytes: number): void {
    this.bytes -= frameBytes
    if (--segment.frames > 0) return
    this.inUse.delete(segment)
    if (this.spares.length < 2) this.spares.push(segment)
  }

  forget(sender: Sender): void {
    for (const segment of [...this.inUse, ...this.spares]) segment.forget(sender)
  }

  /** Frees the spare segments. */
  shrink(): void {
    this.spares = []
  }

  private nextSegment(frameBytes: number): Segment {
    const target = Math.min(Math.max(this.bytes / 2, MIN_SEGMENT_BYTES), this.maxSegmentBytes)
    const spare = this.spares.shift()
    const spareBytes = spare?.buffer.length ?? 0
    const wanted = Math.max(frameBytes, target)
    const isRightSize = spareBytes >= Math.max(frameBytes, wanted / 2) && spareBytes <= 2 * wanted
    if (isRightSize && spare?.reset() === true) return spare
    // Make the buffer a multiple of this frame's size, so that no space is left over if the next
    // frames are like it. The extra 0.1% allows for their sequence numbers growing by a byte.
    const frames = Math.max(1, Math.floor(target / frameBytes))
    return new Segment(frames * Math.ceil(frameBytes * 1.001))
  }
}
