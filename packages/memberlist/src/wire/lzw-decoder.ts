import type { RejectionReason } from './rejection.ts'

/*
 * Decodes the format that `lzw-encoder.ts` describes. Like Go's reader, it also accepts input
 * without an initial clear code, extra bytes after the end code, and a full table that stays
 * unchanged until the next clear code. Input without an end code is invalid.
 *
 * The phrase (byte sequence) that a code stands for is always in the output already: it is the
 * output of an earlier code, plus the next byte. So we only record where each code's output starts.
 * Phrase c then runs from starts[c] to starts[c + 1] inclusive, and decoding a code is one forward
 * copy. A code for the phrase that is still being defined needs no special case, because its
 * missing last byte is the first byte that the copy writes.
 */
const CLEAR = 256
const END = 257
const FIRST_WIDTH = 9
const LAST_CODE = 4_095
/**
 * A spare index in `starts`. While the LZW code table is full, the decoding loop writes to this
 * index, where the value is never read.
 */
const NOWHERE = LAST_CODE + 2
const LONGEST_PHRASE = 3_838
/** From this length on, `copyWithin` copies a byte sequence faster than a loop. */
const LONG_PHRASE = 24
const FIRST_CAPACITY = 4_096

/**
 * Decompresses LZW data in slices. The output buffer starts small and doubles when it is full, but
 * does not grow beyond `maxOutputBytes`. Call `reset` to reuse the decoder with its buffer.
 */
export class LzwDecoder {
  /** True once the end code was read; everything after it is ignored. */
  finished = false
  /** The error, if any: `compression` for an invalid code, or `too-large` for too much output. */
  failure: RejectionReason | undefined
  private readonly starts = new Int32Array(NOWHERE + 1)
  private maxOutputBytes: number
  private buffer: Uint8Array
  private position = 0
  private pendingBits = 0
  private pendingCount = 0
  private width = FIRST_WIDTH
  /**
   * The highest LZW code that the input may use next. Its table entry still lacks the last byte,
   * which will be the next byte that we output.
   */
  private newest = END
  /** The index in `starts` at which we record where the next code's output begins. */
  private slot = END + 1

  /** @param maxOutputBytes more output than this is refused as `too-large` */
  constructor(maxOutputBytes: number, capacity = FIRST_CAPACITY) {
    this.maxOutputBytes = maxOutputBytes
    this.buffer = new Uint8Array(Math.max(1, Math.min(capacity, maxOutputBytes)))
  }

  get length(): number {
    return this.position
  }

  get capacity(): number {
    return this.buffer.length
  }

  /** The peak memory that the decoder needs in order to produce `outputBytes` more. */
  needs(outputBytes: number): number {
    let { length } = this.buffer
    const wanted = Math.min(this.maxOutputBytes, this.position + outputBytes + LONGEST_PHRASE)
    let former = 0
    while (length < wanted) {
      former = length
      length = Math.min(this.maxOutputBytes, 2 * length)
    }
    return former + length
  }

  reset(maxOutputBytes = this.maxOutputBytes): void {
    this.finished = false
    this.failure = undefined
    this.maxOutputBytes = maxOutputBytes
    this.position = 0
    this.pendingBits = 0
    this.pendingCount = 0
    this.width = FIRST_WIDTH
    this.newest = END
    this.slot = END + 1
  }

  /**
   * Decodes from `start` until `end`, the end code or an error. It also stops after producing
   * `outputBytes` more, which it may exceed by one phrase.
   * @returns the input offset at which to continue
   */
  decode(bytes: Uint8Array, start: number, end: number, outputBytes: number): number {
    if (this.finished || this.failure !== undefined) return end
    const starts = this.starts
    const pauseAt = this.position + outputBytes
    let output = this.buffer
    let room = Math.min(output.length, this.maxOutputBytes)
    let position = this.position
    let bits = this.pendingBits
    let count = this.pendingCount
    let width = this.width
    let newest = this.newest
    let slot = this.slot

    while (position < pauseAt) {
      while (count < width && start < end) {
        bits |= bytes[start++] << count
        count += 8
      }
      if (count < width) break
      const code = bits & ((1 << width) - 1)
      bits >>>= width
      count -= width

      if (code === CLEAR) {
        width = FIRST_WIDTH
        newest = END
        slot = END + 1
        continue
      }
      if (code === END || code > newest) {
        if (code === END) this.finished = true
        else this.failure = 'compression'
        break
      }
      starts[slot] = position
      const from = starts[code]
      const next = code < CLEAR ? position + 1 : position + starts[code + 1] - from + 1
      if (next > room) {
        if (next > this.maxOutputBytes) {
          this.failure = 'too-large'
          break
        }
        room = Math.min(Math.max(next, room * 2), this.maxOutputBytes)
        output = new Uint8Array(room)
        output.set(this.buffer.subarray(0, position))
        this.buffer = output
      }
      if (code < CLEAR) output[position] = code
      else copyPhrase(output, from, position, next)
      position = next
      if (newest === LAST_CODE) {
        slot = NOWHERE
      } else {
        slot = ++newest + 1
        if (newest >>> width !== 0) width++
      }
    }

    this.position = position
    this.pendingBits = bits
    this.pendingCount = count
    this.width = width
    this.newest = newest
    this.slot = slot
    return start
  }

  /** The output so far, as a view of a buffer that is reused after `reset`. */
  output(): Uint8Array {
    return this.buffer.subarray(0, this.position)
  }
}

/** Copies the phrase at `from` to the range [to, end). The two ranges may overlap by one byte. */
function copyPhrase(output: Uint8Array, from: number, to: number, end: number): void {
  if (end - to < LONG_PHRASE) {
    while (to < end) output[to++] = output[from++]
    return
  }
  // Copy the last byte separately, because its source may be the first byte of this very copy.
  const last = from + end - to - 1
  output.copyWithin(to, from, last)
  output[end - 1] = output[last]
}
