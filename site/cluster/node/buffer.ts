/** As much of Node's `Buffer` as the protocol uses, for browsers. */
export class Buffer extends Uint8Array {
  static alloc(length: number): Buffer {
    return new Buffer(length)
  }

  static allocUnsafeSlow(length: number): Buffer {
    return new Buffer(length)
  }

  static byteLength(text: string): number {
    return encoder.encode(text).length
  }

  static concat(parts: readonly Uint8Array[]): Buffer {
    const all = new Buffer(parts.reduce((sum, { length }) => sum + length, 0))
    let end = 0
    for (const part of parts) {
      all.set(part, end)
      end += part.length
    }
    return all
  }

  write(text: string, at: number): number {
    return encoder.encodeInto(text, this.subarray(at)).written
  }

  writeUInt32BE(value: number, at: number): number {
    new DataView(this.buffer, this.byteOffset).setUint32(at, value)
    return at + 4
  }

  readInt32LE(): number {
    return new DataView(this.buffer, this.byteOffset).getInt32(0, true)
  }

  override toString(encoding = 'utf8'): string {
    if (encoding === 'utf8') return decoder.decode(this)
    return Array.from(this, (byte) => byte.toString(16).padStart(2, '0')).join('')
  }
}

// Node's takes a view of memory, or copies bytes; the type of `Uint8Array.from` knows neither.
Object.defineProperty(Buffer, 'from', {
  value: (source: ArrayBuffer | Uint8Array, at?: number, length?: number): Buffer =>
    source instanceof ArrayBuffer ? new Buffer(source, at, length) : new Buffer(source),
})

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    strict.decode(bytes)
    return true
  } catch {
    return false
  }
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const strict = new TextDecoder('utf-8', { fatal: true })
