import { lzwCompress } from './lzw.ts'
import { COMPRESS } from './message-type.ts'
import { Fields, type Reader } from './reader.ts'
import { Span } from './span.ts'
import { Writer } from './writer.ts'

// The compress message, which wraps another message in compressed form:
//
// compress = 09 map
//   Algo  u8      0: LZW (`lzw-encoder.ts`); 1: snappy, in Grafana's fork, which we only read
//   Buf   bytes   a message with its type byte, or a compound
const ALGORITHM = 0
const BUFFER = 1
const fields = new Fields('Algo', 'Buf')

export const LZW = 0
export const SNAPPY = 1

export class CompressView {
  algorithm = 0
  readonly buffer = new Span()

  clear(): void {
    this.algorithm = 0
    this.buffer.clear()
  }
}

export function decodeCompress(reader: Reader, view: CompressView): boolean {
  view.clear()
  let field = -1
  for (let left = reader.readMapHeader(); left > 0; left--) {
    field = reader.readField(fields, field + 1)
    if (field === ALGORITHM) view.algorithm = reader.readUnsigned(0xff)
    else if (field === BUFFER) reader.readSpan(view.buffer)
    else reader.skip()
    if (reader.failure !== undefined) return false
  }
  return reader.failure === undefined
}

/** Writes a compress message up to the content of `Buf`. `length` bytes of LZW data must follow. */
export function writeCompressHeader(writer: Writer, length: number): void {
  writer.u8(COMPRESS)
  writer.mapHeader(2)
  writer.key(fields, ALGORITHM)
  writer.unsigned(LZW)
  writer.key(fields, BUFFER)
  writer.rawHeader(length)
}

/** Wraps the bytes in a compress message, even if the result is larger than the input. */
export function compress(bytes: Uint8Array): Uint8Array {
  return compressMessage(lzwCompress(bytes))
}

export function compressMessage(compressed: Uint8Array): Uint8Array {
  const writer = new Writer(32 + compressed.length)
  writeCompressHeader(writer, compressed.length)
  writer.raw(compressed)
  return writer.view()
}
