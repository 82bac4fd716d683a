import * as wire from '@hearsay/memberlist/wire'
import type { Context } from './inspection.ts'
import { read, Undecodable } from './undecodable.ts'

export interface Labelled {
  readonly bytes: Uint8Array
  readonly position: number
  readonly label: Uint8Array
}

/**
 * Strips the label header, if there is one. Unlike a real member, the inspector accepts any label.
 */
export function peelLabel({ label: fallback, layers }: Context, bytes: Uint8Array): Labelled {
  if (bytes[0] !== wire.HAS_LABEL) return { bytes, position: 0, label: fallback }
  const position = 2 + (bytes[1] ?? 0)
  if (position === 2 || position > bytes.length) throw new Undecodable('label-malformed', 0)
  const label = wire.copyBytes(bytes, 2, position)
  layers.push({ type: 'label', label: wire.textFromBytes(label) })
  return { bytes, position, label }
}

export function peelCompression(
  { layers }: Context,
  bytes: Uint8Array,
  start: number,
  end: number,
  maxBytes: number,
): Uint8Array {
  const reader = wire.readerOf({ bytes, start, end })
  const view = read(reader, new wire.CompressView(), wire.decodeCompress)
  const { algorithm, buffer } = view
  const content = wire.decompress(view, maxBytes)
  const failed = typeof content === 'string'
  layers.push({ type: 'compress', algo: algorithm, bytes: failed ? 0 : content.length })
  if (failed) throw new Undecodable(content, buffer.start)
  if (content.length === 0) throw new Undecodable('empty', 0)
  return content
}
