const number = new Float64Array(1)
const words = new Int32Array(number.buffer)

/**
 * A hash of all events of a run, in order. It consists of two 32-bit halves with different
 * multipliers. It is not cryptographic, but a change to any single input bit changes it.
 */
export class EventHash {
  private first = 0x2545f491
  private second = 0x6c62272e
  private readonly codes = new Map<string, number>()

  word(value: number): void {
    this.first = Math.imul(this.first ^ value, 0x85ebca6b)
    this.first ^= this.first >>> 15
    this.second = Math.imul(this.second + value, 0xc2b2ae35)
    this.second ^= this.second >>> 13
  }

  /** Adds all 64 bits of a double to the hash. */
  time(value: number): void {
    number[0] = value
    this.word(words[0])
    this.word(words[1])
  }

  bytes(bytes: Uint8Array): void {
    const { length } = bytes
    const whole = length & ~3
    for (let at = 0; at < whole; at += 4) {
      this.word(bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24))
    }
    for (let at = whole; at < length; at++) this.word(bytes[at])
    this.word(length)
  }

  /**
   * Adds the name of an event kind to the hash. The code has few such names, so their cache stays
   * small.
   */
  kind(text: string): void {
    let code = this.codes.get(text)
    if (code === undefined) {
      code = 0
      for (let at = 0; at < text.length; at++)
        code = Math.imul(code ^ text.charCodeAt(at), 0x01000193)
      this.codes.set(text, code)
    }
    this.word(code)
  }

  text(text: string): void {
    for (let at = 0; at < text.length; at++) this.word(text.charCodeAt(at))
    this.word(text.length)
  }

  get hex(): string {
    return hexOf(this.first) + hexOf(this.second)
  }
}

function hexOf(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0')
}
