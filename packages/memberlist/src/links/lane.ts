import { encodeFrame } from './frame.ts'

/** A large frame that is sent in parts. `rest` has the bytes that are still unsent. */
export interface LargeFrame {
  rest: Uint8Array
}

export interface QueuedFrame extends LargeFrame {
  /** The frame's place in the order of all frames of the link. */
  readonly serial: number
  /** Whether the frame is so large that later frames may overtake it. */
  readonly isLarge: boolean
  /** For a topic frame, its offset in the publisher's log. */
  readonly offset: number
  whole: Uint8Array
  sentBytes: number
  next: QueuedFrame | undefined
}

const NOTHING = new Uint8Array(0)
const LENGTH_BYTES = 4

/** A queue of frames that are sent in order, either whole or in parts. */
export class Lane {
  first: QueuedFrame | undefined
  waitingBytes = 0
  largeFrames = 0
  /** The bytes of parts for which the peer has not sent `taken` yet. */
  untakenBytes = 0
  readonly id: number
  private last: QueuedFrame | undefined

  constructor(id: number) {
    this.id = id
  }

  add(whole: Uint8Array, serial: number, isLarge: boolean, offset: number): QueuedFrame {
    // Omit the length prefix, since each part states how many bytes are left.
    const rest = whole.subarray(LENGTH_BYTES)
    const frame = { serial, isLarge, offset, whole, rest, sentBytes: 0, next: undefined }
    if (this.last === undefined) this.first = frame
    else this.last.next = frame
    this.last = frame
    this.waitingBytes += rest.length
    if (isLarge) this.largeFrames++
    return frame
  }

  /** Whether a frame is queued here that is older than the frame with this serial. */
  hasBefore(serial: number): boolean {
    return this.first !== undefined && this.first.serial < serial
  }

  hasType(type: number): boolean {
    let frame = this.first
    while (frame !== undefined && frame.whole[LENGTH_BYTES] !== type) frame = frame.next
    return frame !== undefined
  }

  /** Returns what to write next of the lane's first frame: all of it, or its next part. */
  take(frame: QueuedFrame, pieceBytes: number): Uint8Array {
    const { whole, rest } = frame
    if (frame.sentBytes === 0 && whole.length <= 2 * pieceBytes) {
      this.remove(frame, undefined)
      return whole
    }
    const data = rest.subarray(0, pieceBytes)
    frame.rest = rest.subarray(data.length)
    frame.sentBytes += data.length
    this.waitingBytes -= data.length
    this.untakenBytes += data.length
    if (frame.rest.length === 0) this.remove(frame, undefined)
    return this.part(frame.rest.length, data)
  }

  /** Removes a frame. If the peer has some of it, returns the part that cancels it there. */
  cancel(large: LargeFrame): Uint8Array | undefined {
    let before: QueuedFrame | undefined
    let frame = this.first
    for (; frame !== undefined && frame !== large; frame = frame.next) before = frame
    if (frame === undefined) return undefined
    this.remove(frame, before)
    return frame.sentBytes > 0 ? this.part(0, NOTHING) : undefined
  }

  private remove(frame: QueuedFrame, before: QueuedFrame | undefined): void {
    if (before === undefined) this.first = frame.next
    else before.next = frame.next
    if (this.last === frame) this.last = before
    this.waitingBytes -= frame.rest.length
    if (frame.isLarge) this.largeFrames--
    // Release the buffers, since a request may keep this object until its response arrives.
    frame.whole = NOTHING
    frame.rest = NOTHING
    frame.next = undefined
  }

  private part(left: number, data: Uint8Array): Uint8Array {
    return encodeFrame({ type: 'part', lane: this.id, left, data })
  }
}
