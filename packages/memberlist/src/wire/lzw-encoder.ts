import { randomBytes } from 'node:crypto'

/*
 * LZW as in GIF, with the least significant bit first and 8-bit literals. The output is byte for
 * byte that of Go's compress/lzw, so that it can be compared with captures from Go.
 *
 *   stream  = clear code* end padding      ; padding: zero bits up to a whole byte
 *   code    = 0..255                       ; a literal byte
 *           | 256 (clear) | 257 (end)
 *           | 258..4094                    ; a phrase seen since the last clear
 *
 * A phrase is a byte sequence in the table. After a clear, each code except the first defines one
 * new phrase. Codes start 9 bits wide, and grow up to 12 bits whenever the next phrase's code would
 * not fit. Instead of defining phrase 4095, the encoder writes a clear and starts over, even if only
 * the end code follows.
 */
const CLEAR = 256
const END = 257
const FIRST_WIDTH = 9
const LAST_CODE = 4095

/** Phrases live in a hash table with open addressing: at most 3,837 of them in 16,384 slots. */
const MAX_SLOTS = 16_384
const MIN_SLOTS = 1_024
/** The input is processed in blocks, so that the output's capacity is checked once per block. */
const BLOCK_BYTES = 4_096
/**
 * The maximum output of a block: 12 bits per byte, two clear codes, pending bits and the end code.
 */
const BLOCK_ROOM = BLOCK_BYTES * 1.5 + 16
const FIRST_CAPACITY = 64 * 1024

/**
 * The multiplier of the table's hash. It is random for each process, so that an attacker cannot
 * craft names or values whose phrases all collide. It has no effect on the output.
 */
const SPREAD = randomBytes(4).readInt32LE() | 1

/**
 * Compresses input that arrives in any number of slices. The result does not depend on where they
 * are cut. It uses a 64 KiB table, and an output buffer that starts at 64 KiB and doubles as
 * needed. Call `reset` to reuse it.
 */
export class LzwEncoder {
  /**
   * The hash table of known byte sequences (phrases). Each phrase is a shorter phrase plus one
   * byte. A slot packs three values: the shorter phrase's code, the added byte, and the phrase's
   * own 12-bit code.
   */
  private readonly table = new Int32Array(MAX_SLOTS)
  private mask = MAX_SLOTS - 1
  private output = new Uint8Array(FIRST_CAPACITY)
  private position = 0
  private pendingBits = 0
  private pendingCount = 0
  private width = FIRST_WIDTH
  /** The code that was most recently assigned to a new phrase. */
  private newest = END
  /** The code for the input that was consumed but not yet written, or -1 before the first byte. */
  private current = -1

  /**
   * Prepares for a new input. A short input uses only part of the table, which is faster to clear.
   */
  reset(inputBytes = Number.POSITIVE_INFINITY): void {
    let slots = MIN_SLOTS
    while (slots < MAX_SLOTS && slots < inputBytes * 4) slots *= 2
    this.mask = slots - 1
    this.table.fill(0, 0, slots)
    this.position = 0
    this.pendingBits = 0
    this.pendingCount = 0
    this.width = FIRST_WIDTH
    this.newest = END
    this.current = -1
  }

  write(bytes: Uint8Array, start = 0, end = bytes.length): void {
    if (start >= end) return
    if (this.current < 0) {
      this.emit(CLEAR)
      this.current = bytes[start]
      start++
    }
    while (start < end) {
      const blockEnd = Math.min(end, start + BLOCK_BYTES)
      this.reserve()
      this.encodeBlock(bytes, start, blockEnd)
      start = blockEnd
    }
  }

  /** Ends the input, and returns the output as a view of a buffer that is reused after `reset`. */
  finish(): Uint8Array {
    this.reserve()
    if (this.current < 0) {
      this.emit(CLEAR)
    } else {
      this.emit(this.current)
      this.advance()
    }
    this.emit(END)
    if (this.pendingCount > 0) this.output[this.position++] = this.pendingBits
    return this.output.subarray(0, this.position)
  }

  private encodeBlock(bytes: Uint8Array, start: number, end: number): void {
    const table = this.table
    const mask = this.mask
    const output = this.output
    let position = this.position
    let bits = this.pendingBits
    let count = this.pendingCount
    let width = this.width
    let newest = this.newest
    let current = this.current

    scan: for (let index = start; index < end; index++) {
      const byte = bytes[index]
      const key = (current << 8) | byte
      let slot = ((current << 2) ^ (Math.imul(byte, SPREAD) >>> 16)) & mask
      // This search always ends, because the table is never more than a quarter full.
      for (let entry = table[slot]; entry !== 0; entry = table[slot]) {
        if (entry >>> 12 === key) {
          current = entry & 0xfff
          continue scan
        }
        slot = (slot + 1) & mask
      }

      bits |= current << count
      count += width
      output[position++] = bits
      bits >>>= 8
      count -= 8
      if (count >= 8) {
        output[position++] = bits
        bits >>>= 8
        count -= 8
      }
      current = byte
      newest++
      if (newest >>> width !== 0) width++
      if (newest !== LAST_CODE) {
        table[slot] = (key << 12) | newest
        continue
      }
      bits |= CLEAR << count
      output[position++] = bits
      bits >>>= 8
      count += width - 8
      if (count >= 8) {
        output[position++] = bits
        bits >>>= 8
        count -= 8
      }
      width = FIRST_WIDTH
      newest = END
      table.fill(0, 0, mask + 1)
    }

    this.position = position
    this.pendingBits = bits
    this.pendingCount = count
    this.width = width
    this.newest = newest
    this.current = current
  }

  private emit(code: number): void {
    this.pendingBits |= code << this.pendingCount
    this.pendingCount += this.width
    while (this.pendingCount >= 8) {
      this.output[this.position++] = this.pendingBits
      this.pendingBits >>>= 8
      this.pendingCount -= 8
    }
  }

  private advance(): void {
    this.newest++
    if (this.newest >>> this.width !== 0) this.width++
    if (this.newest !== LAST_CODE) return
    this.emit(CLEAR)
    this.width = FIRST_WIDTH
    this.newest = END
  }

  private reserve(): void {
    if (this.output.length - this.position >= BLOCK_ROOM) return
    const larger = new Uint8Array(this.output.length * 2)
    larger.set(this.output)
    this.output = larger
  }
}
