import { CompressView, compress, decodeCompress, LZW, SNAPPY } from './compress.ts'
import { lzwDecompress } from './lzw.ts'
import { Reader } from './reader.ts'
import type { RejectionReason } from './rejection.ts'
import { snappyDecompress } from './snappy.ts'

/**
 * The maximum decompressed size of a UDP packet. A real member puts at most 64 KiB into a packet
 * before compressing it. Go accepts 40 MiB, but decompressing that much would take most of a
 * second.
 */
export const PACKET_DECOMPRESSED_BYTES = 1024 * 1024

/**
 * Returns the maximum decompressed size for a packet of this size. The limit exceeds
 * `PACKET_DECOMPRESSED_BYTES` only for packets that are too large for UDP.
 */
export function decompressedLimit(packetBytes: number): number {
  return Math.min(11 * 1024 * 1024, Math.max(PACKET_DECOMPRESSED_BYTES, 16 * packetBytes))
}

const reader = new Reader()
const view = new CompressView()

/**
 * Decompresses a compress message, after its type byte. Returns the content or a rejection reason.
 */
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

/**
 * For packets below this size, we first estimate whether compression can help. Longer packets
 * nearly always shrink.
 */
const LOOK_FIRST_BYTES = 512

/**
 * Returns the bytes as a compress message. Returns undefined if that message is no smaller, or if
 * it would exceed the receiver's limit on decompressed size.
 */
export function shrink(bytes: Uint8Array, start: number, end: number): Uint8Array | undefined {
  const isShort = end - start < LOOK_FIRST_BYTES
  if (isShort && smallestCompressed(bytes, start, end) >= end - start) return undefined
  const compressed = compress(bytes.subarray(start, end))
  const isAccepted = end - start <= decompressedLimit(compressed.length)
  return isAccepted && compressed.length < end - start ? compressed : undefined
}

/**
 * The fixed overhead of a compress message: type byte, map header, "Algo" with its 0, and "Buf".
 */
const FRAME_LENGTH = 12

const SLOTS_LOG2 = 13
/**
 * Hash tables of the byte pairs and triples that `smallestCompressed` has seen in its input. Each
 * slot holds the number (`run`) of the last call that set it. So the tables need clearing only when
 * that number wraps around.
 */
const pairs = new Uint16Array(1 << SLOTS_LOG2)
const triples = new Uint16Array(1 << SLOTS_LOG2)
let run = 0

/**
 * Returns a lower bound for the compressed size. This is much cheaper than compressing, and rules
 * out compression for most single messages.
 *
 * LZW learns byte sequences one byte at a time. It can write "ab" as one code only if "ab" has
 * occurred before. It can learn "abc" only at a point where it already knows "ab". We cut the input
 * into the longest pieces that these two rules allow. No other cut gives fewer pieces, so LZW needs
 * at least one code per piece.
 *
 * A hash collision makes a new sequence look known, which only lowers the bound.
 */
export function smallestCompressed(bytes: Uint8Array, start = 0, end = bytes.length): number {
  if (run === 0xffff) {
    pairs.fill(0)
    triples.fill(0)
    run = 0
  }
  // Copy the module's variables to locals, since looking them up would dominate the loop's cost.
  const now = ++run
  const pairsSeen = pairs
  const triplesSeen = triples
  // Each LZW code takes at least nine bits. With more codes than this, the output cannot be smaller
  // than the input, so the loop stops counting there.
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

/**
 * A lower bound for the bits in an LZW stream with this many data codes. The result also counts the
 * initial clear code and the end code.
 */
function lzwBits(codes: number): number {
  const after = codes + 1
  const narrow = Math.min(after, 255)
  const wider = Math.min(after - narrow, 512)
  const widest = Math.min(after - narrow - wider, 1024)
  // The remaining codes usually have 12 bits, but the width drops back to 9 whenever the encoder
  // clears its table. This is a lower bound, so count 9 bits for each.
  return 9 + 9 * narrow + 10 * wider + 11 * widest + 9 * (after - narrow - wider - widest)
}
