import { Buffer } from 'node:buffer'

const LEAST_SEGMENT_BYTES = 512
/** A full log has this many segments. */
const SEGMENTS = 16

/** Something that was handed views of a segment, and sends them in order. */
export interface Sender {
  /** How many bytes it has been handed in all. */
  readonly handedBytes: number
  /** At least this many of those are sent, and their views are no longer needed. */
  readonly releasedBytes: number
}

/** A buffer that holds consecutive frames of the log. */
export class Segment {
  readonly buffer: Buffer
  usedBytes = 0
  frames = 0
  /** For each sender: its `handedBytes` after the latest view of this segment. */
  private readonly marks = new Map<Sender, number>()
  private isPinned = false

  constructor(bytes: number) {
    this.buffer = Buffer.allocUnsafeSlow(bytes)
  }

  /** The sender has just been handed a view of this segment. */
  lend(sender: Sender): void {
    this.marks.set(sender, sender.handedBytes)
  }

  /** A closed socket may still send what it has, so that is never overwritten. */
  forget(sender: Sender): void {
    this.isPinned ||= sender.releasedBytes < (this.marks.get(sender) ?? 0)
    this.marks.delete(sender)
  }

  /** Empties the segment, unless a view of it may still wait in a socket. */
  reset(): boolean {
    for (const sender of this.marks.keys()) this.forget(sender)
    this.usedBytes = 0
    return !this.isPinned
  }
}

/**
 * The memory of the log's frames. A buffer for each frame would live long enough to need a full
 * garbage collection, so segments are reused. They grow with the log: a quiet publisher needs little.
 */
export class Ring {
  /** The segment of the latest frame. */
  current = new Segment(0)
  /** The size of the frames in use. */
  bytes = 0
  private readonly inUse = new Set<Segment>()
  private spares: Segment[] = []
  private readonly mostSegmentBytes: number

  constructor(logBytes: number) {
    this.mostSegmentBytes = logBytes / SEGMENTS
  }

  /** Returns room for a frame, in what is then the current segment. */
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

  /** Frames are released in order, and the latest one never. */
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
    const target = Math.min(Math.max(this.bytes / 2, LEAST_SEGMENT_BYTES), this.mostSegmentBytes)
    const spare = this.spares.shift()
    const spareBytes = spare?.buffer.length ?? 0
    const wanted = Math.max(frameBytes, target)
    const isRightSize = spareBytes >= Math.max(frameBytes, wanted / 2) && spareBytes <= 2 * wanted
    if (isRightSize && spare?.reset() === true) return spare
    // Frames of one size then leave little unused, also when their numbers get a byte longer.
    const frames = Math.max(1, Math.floor(target / frameBytes))
    return new Segment(frames * Math.ceil(frameBytes * 1.001))
  }
}
