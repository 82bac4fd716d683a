import { Lane, type LargeFrame, type QueuedFrame } from './lane.ts'
import type { LinkLimits } from './limits.ts'
import { RESPONSES_TYPE } from './requests/codec.ts'
import type { LinkWindow } from './window.ts'

export type { LargeFrame }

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
  /** Sends the queued frames immediately. */
  writeNow?(): void
  close(): void
  /** Whether the connection stays on this machine, so that there is no line to share. */
  readonly isLocal?: boolean
  /** Limits the size of TLS records. The peer can read nothing of a record until it has all of it. */
  limitRecords?(bytes: number): void
  /** Whether bytes that the window has delayed are still waiting for their turn to be written. */
  readonly isDelaying?: boolean
  /** Sets `isDelaying` until the socket has all frames so far. The pipe then reports `drained`. */
  markDelayed?(): void
}

/** The link that the lanes belong to. */
interface LaneOwner {
  readonly connection: { readonly pipe: Pipe }
  readonly window: LinkWindow
  /** Asks the peer to confirm all that was written so far. */
  checkpoint(now: number): void
}

/** So many bytes of small requests and responses need not wait for room in the window. */
const SPARE_BYTES = 1_024
/** The id of a lane whose frames are never split into parts, so that the peer need not know it. */
const UNNUMBERED = -1

/**
 * Multiplexes frames on a connection, within the link's window. Frames that do not fit wait in
 * lanes, which take turns to send a piece: one lane for topics, one for small requests and
 * responses, several for large ones, and one each for unordered and trailing messages.
 *
 * - Unordered messages are never overtaken. They overtake requests and responses, and the topic
 *   frames that wait behind those.
 * - Trailing messages follow even large requests and responses. Any frame may overtake them, but a
 *   topic frame does so only if more than `windowBytes` of large frames are left.
 * - Nothing else overtakes a small request or response, since that may carry the writes to a map.
 * - Topic frames keep their order. Other frames overtake a small one only on a slow line.
 * - Other frames may overtake a large frame of another lane.
 */
export class Lanes {
  private readonly all: readonly Lane[]
  private readonly topics: Lane
  private readonly small: Lane
  private readonly large: readonly Lane[]
  private readonly unordered = new Lane(UNNUMBERED)
  private readonly trailing = new Lane(UNNUMBERED)
  private readonly link: LaneOwner
  private readonly pipe: Pipe
  private readonly limits: LinkLimits
  private serial = 0
  private turn = 0
  private spareBytes = SPARE_BYTES

  constructor(link: LaneOwner, limits: LinkLimits) {
    this.link = link
    this.pipe = link.connection.pipe
    this.limits = limits
    const numbered = Array.from({ length: limits.lanes }, (_, id) => new Lane(id))
    this.topics = numbered[0]
    this.large = numbered.slice(1, -1)
    this.small = numbered[numbered.length - 1]
    this.all = [...numbered, this.unordered, this.trailing]
  }

  /** Writes a frame of a topic, in order with all earlier topic frames. */
  writeInOrder(now: number, frame: Uint8Array, offset: number): void {
    if (this.fitsNow(frame)) this.emit(now, frame)
    else this.enqueue(now, this.topics, frame, offset)
  }

  /** Writes a request or a response. Returns its progress if it is large. */
  write(now: number, frame: Uint8Array): LargeFrame | undefined {
    if (this.isLarge(frame)) {
      const emptiest = this.large.reduce((one, other) =>
        other.waitingBytes < one.waitingBytes ? other : one,
      )
      return this.enqueue(now, emptiest, frame)
    }
    this.writeSmall(now, this.small, frame)
    return undefined
  }

  /** Writes a small one-way message in the lane of its priority. Drops it if too many wait. */
  writeOutOfTurn(now: number, frame: Uint8Array, priority: 'unordered' | 'trailing'): void {
    const lane = this[priority]
    if (lane.waitingBytes > this.limits.inFlightBytes) return
    if (this.isLarge(frame)) this.write(now, frame)
    else if (lane === this.unordered) this.writeSmall(now, lane, frame)
    else this.enqueue(now, lane, frame)
  }

  /** Stops sending a frame that is not complete yet. */
  cancel(now: number, large: LargeFrame): void {
    for (const lane of this.large) {
      const part = lane.cancel(large)
      if (part !== undefined) this.emit(now, part)
    }
    this.advance(now)
  }

  /**
   * Handles the peer's acknowledgement of `bytes` bytes. Returns false if the lane does not exist,
   * or has fewer unacknowledged bytes than that.
   */
  taken(now: number, id: number, bytes: number): boolean {
    const lane = this.all.at(id)
    if (lane?.id !== id || bytes > lane.untakenBytes) return false
    lane.untakenBytes -= bytes
    this.advance(now)
    return true
  }

  /** Sends queued frames while the window has room. */
  advance(now: number): void {
    const { all } = this
    const { window } = this.link
    for (let skipped = 0; skipped < all.length && window.hasRoom; skipped++) {
      const lane = all[this.turn]
      this.turn = (this.turn + 1) % all.length
      const partBytes = lane.id === UNNUMBERED ? Number.POSITIVE_INFINITY : window.pieceBytes
      // Small frames go on until they add up to a piece, so that each lane gets an equal share.
      for (
        let left = window.pieceBytes;
        left > 0 && lane.first && this.maySend(lane, lane.first);
      ) {
        const bytes = lane.take(lane.first, partBytes)
        this.emit(now, bytes)
        if (lane === this.topics) this.pipe.markDelayed?.()
        left -= bytes.length
        this.spareBytes = SPARE_BYTES
        skipped = -1
      }
    }
  }

  /** Whether a large topic frame has not been sent completely. */
  get isBehind(): boolean {
    return this.topics.largeFrames > 0
  }

  /** Whether the log entry at this offset, or an earlier one, is still waiting for the window. */
  holds(offset: number): boolean {
    const { first } = this.topics
    return (first !== undefined && first.offset <= offset) || this.pipe.isDelaying === true
  }

  get hasLargeResponse(): boolean {
    return this.large.some((lane) => lane.hasType(RESPONSES_TYPE))
  }

  get hasMessages(): boolean {
    return this.topics.first !== undefined
  }

  /** Whether the topics' lane should get no more frames for now. */
  get isFull(): boolean {
    return this.topics.waitingBytes >= this.limits.waitingBytes
  }

  /** The bytes that are queued in all lanes. */
  get queuedBytes(): number {
    return this.all.reduce((sum, lane) => sum + lane.waitingBytes, 0)
  }

  /** The bytes that are queued in all lanes and in the socket. */
  get unsentBytes(): number {
    return this.queuedBytes + this.pipe.waitingBytes
  }

  /** The bytes queued in the lanes for large requests and responses. */
  get waitingBytes(): number {
    return this.large.reduce((sum, lane) => sum + lane.waitingBytes, 0)
  }

  private isLarge(frame: Uint8Array): boolean {
    return frame.length > 2 * this.limits.partBytes
  }

  private fitsNow(frame: Uint8Array): boolean {
    const { window } = this.link
    const first =
      this.small.first ?? this.topics.first ?? this.unordered.first ?? this.trailing.first
    return first === undefined && window.hasRoom && frame.length <= 2 * window.pieceBytes
  }

  private writeSmall(now: number, lane: Lane, frame: Uint8Array): void {
    if (this.fitsNow(frame)) this.emit(now, frame)
    else if (frame.length <= this.spareBytes && this.isInOrder(lane, this.serial + 1)) {
      this.spareBytes -= frame.length
      this.emit(now, frame)
    } else this.enqueue(now, lane, frame)
  }

  private enqueue(now: number, lane: Lane, frame: Uint8Array, offset = 0): LargeFrame {
    const queued = lane.add(frame, ++this.serial, this.isLarge(frame), offset)
    this.advance(now)
    return queued
  }

  private maySend(lane: Lane, { serial, isLarge, rest, sentBytes }: QueuedFrame): boolean {
    if (sentBytes === 0 && !this.isInOrder(lane, serial)) return false
    if (!isLarge) return true
    const { window } = this.link
    const { windowBytes } = this.limits
    const bytes = Math.min(rest.length, window.pieceBytes)
    // More than the distance needs would only queue up on the line, where it delays small frames and
    // the confirmations of the peer's data.
    if (this.inFlightBytes(lane) + bytes > Math.max(windowBytes, window.distanceBytes)) return false
    // The peer accepts more than `windowBytes` of one frame only if it has reserved memory for the
    // frame, which it shows by taking a part.
    return sentBytes + bytes <= windowBytes || lane.untakenBytes < sentBytes
  }

  /**
   * The bytes that count against a lane's allowance. The large lanes to a distant peer share one
   * allowance, but each of them may always have one part in flight.
   */
  private inFlightBytes(lane: Lane): number {
    const { window } = this.link
    if (window.isNear || lane === this.topics || lane.untakenBytes === 0) return lane.untakenBytes
    const untakenBytes = this.large.reduce((sum, each) => sum + each.untakenBytes, 0)
    // The parts of a frame that waits for the peer's memory stay untaken after they have arrived.
    return Math.max(lane.untakenBytes, Math.min(untakenBytes, window.unconfirmedBytes))
  }

  /** Whether no queued frame has to arrive before the frame with this serial. */
  private isInOrder(lane: Lane, serial: number): boolean {
    if (this.unordered.hasBefore(serial)) return false
    if (lane !== this.unordered && this.small.hasBefore(serial)) return false
    if (lane === this.trailing && this.large.some((each) => each.hasBefore(serial))) return false
    if (lane === this.topics && this.trailing.hasBefore(serial))
      return this.waitingBytes > this.limits.windowBytes
    const topic = this.topics.first
    if (topic === undefined || topic.serial >= serial || topic.isLarge) return true
    if (lane !== this.unordered) return this.link.window.isSlow
    // A thin line seems to keep up for a second now and then, which is too long for a lock to wait.
    return this.link.window.wasSlow || this.small.hasBefore(topic.serial)
  }

  private emit(now: number, frame: Uint8Array): void {
    const { link } = this
    this.pipe.write(frame)
    link.window.sent(frame.length)
    if (link.window.needsCheckpoint) link.checkpoint(now)
  }
}
