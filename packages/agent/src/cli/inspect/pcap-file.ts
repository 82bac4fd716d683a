/*
 * The two capture file formats, as far as frames go.
 *
 *   pcap    magic u32 (also says the byte order, and micro- or nanoseconds), 16 bytes, link type u32
 *           then frames: seconds u32, fraction u32, captured u32, original u32, bytes
 *   pcapng  blocks: type u32, length u32, body padded to 4, length u32 again
 *           section header  0a0d0d0a  byte order magic 1a2b3c4d; interfaces are counted anew
 *           interface       1         link type u16, 2 bytes, snap length u32, options
 *           packet          6         interface u32, time high u32, low u32, captured u32, original u32
 */
export interface Frame {
  /** Milliseconds since 1970. */
  readonly timeMs: number
  /** LINKTYPE_ number of the tcpdump registry. */
  readonly linkType: number
  readonly bytes: Uint8Array
}

export interface FrameFile {
  readonly frames: readonly Frame[]
  /** It ends in the middle of a frame; the whole ones before are there. */
  readonly truncated: boolean
}

const SECTION = 0x0a0d0d0a
const BYTE_ORDER = 0x1a2b3c4d
/** Fractions in a millisecond, by the magic number of a pcap. */
const resolutions = new Map([
  [0xa1b2c3d4, 1_000],
  [0xa1b23c4d, 1_000_000],
])

export function isCapture(bytes: Uint8Array): boolean {
  if (bytes.length < 4) return false
  const view = viewOf(bytes)
  const magics = [view.getUint32(0), view.getUint32(0, true)]
  return magics.some((magic) => magic === SECTION || resolutions.has(magic))
}

export function readFrames(bytes: Uint8Array): FrameFile | undefined {
  if (!isCapture(bytes)) return undefined
  return viewOf(bytes).getUint32(0) === SECTION ? readBlocks(bytes) : readClassic(bytes)
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}

function readClassic(bytes: Uint8Array): FrameFile {
  const view = viewOf(bytes)
  const little = !resolutions.has(view.getUint32(0))
  const perMs = resolutions.get(view.getUint32(0, little)) ?? 1_000
  const frames: Frame[] = []
  let position = 24
  while (position + 16 <= bytes.length) {
    const start = position + 16
    const end = start + view.getUint32(position + 8, little)
    if (end > bytes.length) break
    const seconds = view.getUint32(position, little)
    const timeMs = seconds * 1_000 + view.getUint32(position + 4, little) / perMs
    const linkType = view.getUint32(20, little) & 0xffff
    frames.push({ timeMs, linkType, bytes: bytes.subarray(start, end) })
    position = end
  }
  return { frames, truncated: position !== bytes.length }
}

/** Walks over the blocks of a pcapng file. Bounded by the file: a block has 12 bytes at least. */
function readBlocks(bytes: Uint8Array): FrameFile {
  const view = viewOf(bytes)
  const frames: Frame[] = []
  let interfaces: { readonly linkType: number; readonly perMs: number }[] = []
  let little = false
  let position = 0
  while (position + 12 <= bytes.length) {
    const type = view.getUint32(position, little)
    if (type === SECTION) {
      little = view.getUint32(position + 8) !== BYTE_ORDER
      interfaces = []
    }
    const length = view.getUint32(position + 4, little)
    if (length < 12 || position + length > bytes.length) break
    const body = bytes.subarray(position + 8, position + length - 4)
    const block = viewOf(body)
    if (type === 1 && body.length >= 8) {
      interfaces.push({ linkType: block.getUint16(0, little), perMs: unitsPerMs(block, little) })
    }
    const from =
      type === 6 && body.length >= 20 ? interfaces[block.getUint32(0, little)] : undefined
    if (from !== undefined) {
      const units = block.getUint32(4, little) * 2 ** 32 + block.getUint32(8, little)
      const captured = body.subarray(20, 20 + block.getUint32(12, little))
      // More digits than a double has would show as a fraction of a microsecond.
      const timeMs = Math.round(units / from.perMs)
      frames.push({ timeMs, linkType: from.linkType, bytes: captured })
    }
    position += length
  }
  return { frames, truncated: position < bytes.length }
}

/** The option if_tsresol: a negative power of 10, or of 2 with the top bit set. */
function unitsPerMs(block: DataView, little: boolean): number {
  for (let at = 8; at + 4 < block.byteLength; ) {
    const length = block.getUint16(at + 2, little)
    if (block.getUint16(at, little) === 9 && length === 1) {
      const exponent = block.getUint8(at + 4)
      return (exponent & 0x80 ? 2 ** (exponent & 0x7f) : 10 ** exponent) / 1_000
    }
    at += 4 + Math.ceil(length / 4) * 4
  }
  return 1_000
}
