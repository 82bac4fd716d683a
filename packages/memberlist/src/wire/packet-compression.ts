import { CompressView, compress, decodeCompress, LZW, SNAPPY } from './compress.ts'
import { lzwDecompress } from './lzw.ts'
import { Reader } from './reader.ts'
import type { RejectionReason } from './rejection.ts'
import { snappyDecompress } from './snappy.ts'

/** Honest packets are built within 64 KiB. Go allows 40 MiB: most of a second for one packet. */
export const PACKET_DECOMPRESSED_BYTES = 1024 * 1024

/** The same bound for a packet of this size. It is higher only for those too large for UDP. */
export function decompressedLimit(packetBytes: number): number {
  return Math.min(11 * 1024 * 1024, Math.max(PACKET_DECOMPRESSED_BYTES, 16 * packetBytes))
}

const reader = new Reader()
const view = new CompressView()

/** The content of a compress struct, without its type byte, or why it is refused. */
export function expand(
  bytes: Uint8Array,
  start: number,
  end: number,
  maxBytes: number,
): Uint8Array | RejectionReason {
  reader.reset(bytes, start, end)
  if (!decodeCompress(reader, view)) return reader.failure ?? 'malformed'
  return decompress(view, maxBytes)
}

export function decompress(
  { algorithm, buffer }: CompressView,
  maxBytes: number,
): Uint8Array | RejectionReason {
  if (algorithm === SNAPPY) return snappyDecompress(buffer.view(), maxBytes)
  if (algorithm !== LZW) return 'compression'
  return lzwDecompress(buffer.bytes, maxBytes, buffer.start, buffer.end)
}

/** Longer packets nearly always shrink, so that looking first would cost more than it saves. */
const LOOK_FIRST_BYTES = 512

/** The compress message with these bytes, if it is smaller than they are. */
export function shrink(bytes: Uint8Array, start: number, end: number): Uint8Array | undefined {
  const isShort = end - start < LOOK_FIRST_BYTES
  if (isShort && smallestCompressed(bytes, start, end) >= end - start) return undefined
  const compressed = compress(bytes.subarray(start, end))
  const isAccepted = end - start <= decompressedLimit(compressed.length)
  return isAccepted && compressed.length < end - start ? compressed : undefined
}

/** Type byte, map header, "Algo" with its 0, "Buf". The header of the bytes follows. */
const FRAME_LENGTH = 12

const SLOTS_LOG2 = 13
/** By slot: the last run that saw a pair, and the last from which a triple can be in a phrase. */
const pairs = new Uint16Array(1 << SLOTS_LOG2)
const triples = new Uint16Array(1 << SLOTS_LOG2)
let run = 0

/**
 * A lower bound for the compressed size. It costs much less than compressing, so that we compress
 * only if that can succeed. Most single messages are decided here.
 *
 * An LZW code stands for a phrase that has occurred before, and phrases grow by one byte at a time.
 * So a pair of neighbouring bytes fits into one code only if it has occurred before, and three
 * bytes only if they have occurred when the first two were not new any more. Cutting the input into
 * the longest pieces that obey this gives the smallest number of pieces, and LZW needs at least as
 * many. (Pairs that share a slot count as seen, which only lowers the bound.)
 */
export function smallestCompressed(bytes: Uint8Array, start = 0, end = bytes.length): number {
  if (run === 0xffff) {
    pairs.fill(0)
    triples.fill(0)
    run = 0
  }
  // Held here, since what a loop has to look up again for each byte is most of its work.
  const now = ++run
  const pairsSeen = pairs
  const triplesSeen = triples
  // At nine bits each, more cannot be smaller than the bytes are.
  const enough = ((end - start - FRAME_LENGTH - 1) * 8) / 9 - 2
  let codes = 1
  let length = 1
  let pair = 0
  let wasPairKnown = false
  let byte = bytes[start]
  for (let index = start + 1; index < end && codes <= enough; index++) {
    const next = bytes[index]
    const triple = (pair << 8) | next
    pair = (byte << 8) | next
    byte = next
    const slot = Math.imul(pair, 0x9e3779b1) >>> (32 - SLOTS_LOG2)
    const isPairKnown = pairsSeen[slot] === now
    pairsSeen[slot] = now
    let fits = isPairKnown
    if (wasPairKnown) {
      const tripleSlot = Math.imul(triple, 0x9e3779b1) >>> (32 - SLOTS_LOG2)
      if (length > 1 && triplesSeen[tripleSlot] !== now) fits = false
      triplesSeen[tripleSlot] = now
    }
    if (fits) length++
    else {
      codes++
      length = 1
    }
    wasPairKnown = isPairKnown
  }
  const size = Math.ceil(lzwBits(codes) / 8)
  return FRAME_LENGTH + (size < 32 ? 1 : 3) + size
}

/** How many bits this many codes take, including clear code and end code; at least. */
function lzwBits(codes: number): number {
  const after = codes + 1
  const narrow = Math.min(after, 255)
  const wider = Math.min(after - narrow, 512)
  const widest = Math.min(after - narrow - wider, 1024)
  // From there on it is 12 bits, but for a while after each further clear.
  return 9 + 9 * narrow + 10 * wider + 11 * widest + 9 * (after - narrow - wider - widest)
}
