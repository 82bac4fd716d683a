import type { LinkLimits } from './limits.ts'

/** A place in the link's output. The peer reports when it has read up to there. */
interface Checkpoint {
  readonly number: number
  readonly offset: number
  readonly sentAt: number
}

/** A period in which the confirmed bytes are counted. It begins with a confirmation. */
interface Sample {
  readonly since: number
  /** The bytes that awaited confirmation when the sample began. */
  readonly awaitedBytes: number
  bytes: number
}

type State =
  /** The line has never been full. `grewAt` is when the window last grew while data was waiting. */
  | { readonly name: 'starting'; grewAt: number }
  /**
   * The line has been full, but the window was still at least `limits.waitingBytes`. Such a line
   * quickly carries all the data that may wait in a socket, so it does not count as slow.
   */
  | { readonly name: 'fast' }
  /** The line is full and thin. It has been so since this time, and this offset in the output. */
  | { readonly name: 'slow'; readonly since: number; readonly offset: number }
  /** The line has been slow and now keeps up, perhaps only because it has less to carry. */
  | { readonly name: 'relieved' }
  /** The link is local or ending, and has no limit. `isSlow` is the last verdict on its line. */
  | { readonly name: 'lifted'; readonly isSlow: boolean }

/** A sample lasts for one round trip and this long. */
const SAMPLE_MS = 125
/** A longer round trip is due to a blocked thread, and not to distance. */
const MAX_ROUND_TRIP_MS = 1_000
/** If the whole first window is confirmed within this time, the line is fast. */
const BURST_MS = 10
/** The window to a nearby peer grows to this multiple of such a burst. */
const NEAR_GROWTH = 8
/** The line keeps up if this share of the awaited bytes is confirmed during a sample. */
const KEPT_UP_SHARE = 0.75
/**
 * A new link's small window holds data back. Once the window has stopped growing, the peer needs up
 * to this many round trips to receive that data and answer it.
 */
const CATCH_UP_ROUND_TRIPS = 4
const PIECES_PER_WINDOW = 8
/** The smallest piece fits into one packet, together with its checkpoint. */
const MIN_PIECE_BYTES = 1_024
const MIN_BYTES = 3 * MIN_PIECE_BYTES
/**
 * A thin line loses packets, and confirms a burst of up to this size after each retransmission. Such
 * a burst says nothing about its rate.
 */
const LOSS_BURST_BYTES = 32 * 1024
/** A thin line cannot make a round trip this quickly. */
export const NEAR_MS = 10
/** Even the slowest line confirms a record in this time. */
const BLOCKED_MS = 900
/** How long we watch a full line before we state its rate. */
const RATE_MS = 20_000

/**
 * Decides how many unconfirmed bytes a link may have in flight. Nothing can overtake the bytes that
 * the kernel has accepted, so there should be just enough of them to fill the line.
 *
 * The window grows to twice what the peer confirms during a sample. On a full line, that is the data
 * of two round trips and a quarter of a second. It shrinks to that size when the line lags.
 *
 * A late confirmation alone never narrows the window, because a busy event loop delays it just as a
 * slow line does. But a busy process confirms everything in one burst, while a slow line spreads the
 * confirmations out. Delay counts in two ways: the shortest round trip gives the peer's distance and
 * the length of a sample, and a long silence on a new link is taken for a blocked peer.
 *
 *     starting -> fast -> slow <-> relieved
 *
 * A thin line skips `fast`, and every state can become `lifted`, which is final.
 */
export class LinkWindow {
  /** The shortest round trip so far. */
  roundTripMs: number
  private state: State = { name: 'starting', grewAt: Number.NEGATIVE_INFINITY }
  private bytes: number
  private sentBytes = 0
  private confirmedBytes = 0
  private lastOffset = 0
  private readonly checkpoints: Checkpoint[] = []
  private sample: Sample = { since: Number.NEGATIVE_INFINITY, awaitedBytes: 0, bytes: 0 }
  private former = this.sample
  /** Until this time, padding may be holding up the slowest line. */
  private paddedUntil = Number.NEGATIVE_INFINITY
  private readonly limits: LinkLimits

  constructor(limits: LinkLimits, roundTripMs: number, isLocal: boolean) {
    this.limits = limits
    this.roundTripMs = isLocal ? 0 : Math.min(roundTripMs, MAX_ROUND_TRIP_MS)
    this.bytes = this.isNear ? limits.firstWindowBytes : limits.firstWindowBytes / 2
    if (isLocal) this.becomeLifted()
  }

  get isNear(): boolean {
    return this.roundTripMs <= NEAR_MS
  }

  /** Whether the window is still narrow, although the line has never been full. */
  get isUnmeasured(): boolean {
    return this.state.name === 'starting' && this.isNarrow
  }

  get unconfirmedBytes(): number {
    return this.sentBytes - this.confirmedBytes
  }

  get hasRoom(): boolean {
    return this.state.name === 'lifted' || this.unconfirmedBytes < this.bytes
  }

  /** The size of a part of a frame. */
  get pieceBytes(): number {
    if (this.state.name === 'lifted') return this.limits.partBytes
    const share = Math.floor(this.bytes / PIECES_PER_WINDOW)
    return Math.min(Math.max(share, MIN_PIECE_BYTES), this.limits.partBytes)
  }

  /** A window needs several TLS records, or else any line would confirm it in one burst. */
  get recordBytes(): number {
    if (this.state.name === 'lifted') return Number.POSITIVE_INFINITY
    return Math.max(this.bytes / 4, MIN_PIECE_BYTES)
  }

  /** The share of the window that is due to distance: the data of two round trips. */
  get distanceBytes(): number {
    return (this.bytes * this.roundTripMs) / (this.roundTripMs + SAMPLE_MS)
  }

  /** Whether the line is full, and so thin that queued data has a long wait. */
  get isSlow(): boolean {
    const { state } = this
    return state.name === 'lifted' ? state.isSlow : state.name === 'slow'
  }

  /** Whether the line is slow, or has been. */
  get wasSlow(): boolean {
    return this.isSlow || this.state.name === 'relieved'
  }

  /** The rate of a line that has been slow for a while, or else undefined. */
  get kbitPerSecond(): number | undefined {
    const { state, sample } = this
    if (state.name !== 'slow' || sample.since - state.since < RATE_MS) return undefined
    return (8 * (this.confirmedBytes - sample.bytes - state.offset)) / (sample.since - state.since)
  }

  get needsCheckpoint(): boolean {
    const apartBytes = Math.max(Math.floor(this.bytes / PIECES_PER_WINDOW), MIN_PIECE_BYTES)
    return this.state.name !== 'lifted' && this.sentBytes - this.lastOffset >= apartBytes
  }

  /**
   * The time left until we take a peer that confirms nothing for blocked, and should `widen`
   * the window. The peer's kernel can then collect our data until its event loop runs again.
   *
   * A distant peer may also be silent because its line is thin. We take that risk only for published
   * messages, whose publisher is about to be told that they were sent, and may then exit.
   */
  blockedInMs(now: number, hasMessages: boolean): number {
    const mayWiden =
      this.isUnmeasured &&
      hasKeptUp(this.sample) &&
      this.roundTripMs <= (hasMessages ? BLOCKED_MS / 2 : NEAR_MS)
    const oldest = this.hasRoom ? undefined : this.checkpoints.at(0)
    if (oldest === undefined || !mayWiden) return Number.POSITIVE_INFINITY
    const silentSince = Math.max(oldest.sentAt, this.sample.since, this.paddedUntil)
    return Math.max(0, Math.ceil(silentSince + BLOCKED_MS - now))
  }

  /** How much longer answers may be late because the window began narrower than the line. */
  rampUpMs(now: number): number {
    if (this.state.name !== 'starting') return 0
    return Math.max(0, this.state.grewAt + CATCH_UP_ROUND_TRIPS * this.roundTripMs - now)
  }

  widen(): void {
    this.bytes = this.limits.waitingBytes
  }

  /** Makes room for all that may wait in a socket, and for the headers of its frames. */
  provedFast(): void {
    this.growTo(this.limits.waitingBytes + this.limits.partBytes)
  }

  /** Records how much padding is in flight. */
  padded(now: number, bytes: number): void {
    this.paddedUntil = now + (8 * bytes) / this.limits.minKbitPerSecond
  }

  timed(roundTripMs: number): void {
    this.roundTripMs = Math.min(this.roundTripMs, roundTripMs)
  }

  sent(bytes: number): void {
    this.sentBytes += bytes
  }

  addCheckpoint(now: number, number: number): void {
    this.lastOffset = this.sentBytes
    this.checkpoints.push({ number, offset: this.sentBytes, sentAt: now })
  }

  /**
   * Handles the peer's answer with this number. Returns whether it confirms any bytes.
   * @param isWaiting whether more data is waiting for room
   */
  confirm(now: number, number: number, isWaiting: boolean): boolean {
    const checkpoint = this.checkpoints.at(0)
    if (checkpoint === undefined || checkpoint.number > number) return false
    this.checkpoints.shift()
    this.timed(now - checkpoint.sentAt)
    if (now - this.sample.since >= this.roundTripMs + SAMPLE_MS) this.nextSample(now)
    this.sample.bytes += checkpoint.offset - this.confirmedBytes
    this.confirmedBytes = checkpoint.offset
    const { state, sample, bytes: before } = this
    if (hasKeptUp(sample)) this.growTo(2 * this.provenBytes(now))
    if (state.name === 'starting') {
      this.skipDoublings(now)
      if (isWaiting && this.bytes > before) state.grewAt = now
    } else if (state.name === 'slow' && this.hasCaughtUp(isWaiting)) this.becomeRelieved()
    return true
  }

  /** Removes the limit for good. */
  becomeLifted(): void {
    this.state = { name: 'lifted', isSlow: this.isSlow }
  }

  private becomeFast(): void {
    this.state = { name: 'fast' }
  }

  private becomeSlow(now: number): void {
    this.state = { name: 'slow', since: now, offset: this.confirmedBytes }
  }

  private becomeRelieved(): void {
    this.state = { name: 'relieved' }
  }

  private get isNarrow(): boolean {
    return this.bytes < this.limits.waitingBytes
  }

  /** Whether the line has carried all the data that there was, or has kept up for two samples. */
  private hasCaughtUp(isWaiting: boolean): boolean {
    const isDrained = this.checkpoints.length === 0 && !isWaiting
    return isDrained || !this.isNarrow || (hasKeptUp(this.sample) && hasKeptUp(this.former))
  }

  /** Widens the window after a burst of confirmations. Each doubling costs a busy process a turn. */
  private skipDoublings(now: number): void {
    const { sample, limits } = this
    const isBurst =
      now - sample.since <= BURST_MS && sample.bytes >= KEPT_UP_SHARE * limits.firstWindowBytes
    if (!isBurst || !hasKeptUp(sample)) return
    this.growTo(2 * limits.partBytes)
    if (this.isNear) this.growTo(NEAR_GROWTH * sample.bytes)
  }

  private nextSample(now: number): void {
    const { sample, former } = this
    // A single sample does not make a line slow: a thread may have been blocked, or a packet lost.
    if (!hasKeptUp(sample) && (this.isSlow || !hasKeptUp(former))) this.fitToFullLine(now)
    this.former = sample
    this.sample = { since: now, awaitedBytes: this.lastOffset - this.confirmedBytes, bytes: 0 }
  }

  private fitToFullLine(now: number): void {
    this.resize(2 * this.carriedBytes(now))
    const { name } = this.state
    if (name === 'slow' || name === 'lifted') return
    if (this.isNarrow) this.becomeSlow(now)
    else if (name === 'starting') this.becomeFast()
  }

  /** What the line carries during one sample, judging by the last two and the pause between them. */
  private carriedBytes(now: number): number {
    const { sample, former } = this
    const best = Math.max(sample.bytes, former.bytes)
    const rate = (sample.bytes + former.bytes) / (now - former.since)
    return best > LOSS_BURST_BYTES ? best : rate * (this.roundTripMs + SAMPLE_MS)
  }

  /**
   * The bytes of this sample that justify a wider window. A thin line bunches confirmations after a
   * pause, so the pause counts too. A process that was blocked confirms them all at once.
   */
  private provenBytes(now: number): number {
    const { bytes, since } = this.sample
    const isBunched = !hasKeptUp(this.former) && now - since > BURST_MS
    return isBunched ? Math.min(bytes, this.carriedBytes(now)) : bytes
  }

  private growTo(bytes: number): void {
    this.resize(Math.max(this.bytes, bytes))
  }

  private resize(bytes: number): void {
    this.bytes = Math.min(Math.max(bytes, MIN_BYTES), this.limits.maxWindowBytes)
  }
}

function hasKeptUp({ bytes, awaitedBytes }: Sample): boolean {
  return bytes >= KEPT_UP_SHARE * awaitedBytes
}
