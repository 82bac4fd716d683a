import { limits } from '@hearsay/memberlist'
import * as wire from '@hearsay/memberlist/wire'
import type { Channel, Context, InspectedMessage } from './inspection.ts'
import { type Labelled, peelCompression, peelLabel } from './layers.ts'
import { hexOf, inspectStruct } from './message.ts'
import { read, Undecodable } from './undecodable.ts'

/** Decodes a complete stream through the same layers that a member's `StreamReader` uses. */
export function inspectStream(
  context: Context,
  stream: Uint8Array,
  channel: Channel,
): InspectedMessage {
  if (channel === 'stream-reply' && stream[0] === wire.HAS_LABEL) {
    throw new Undecodable('label-unexpected', 0)
  }
  const labelled = peelLabel(context, stream)
  const { position } = labelled
  if (position === stream.length) throw new Undecodable('empty', position)
  if (stream[position] !== wire.ENCRYPT) return inspectPlain(context, stream, position)
  return inspectPlain(context, peelEncryption(context, labelled), 0)
}

function peelEncryption(
  { keyring, layers }: Context,
  { bytes, position, label }: Labelled,
): Uint8Array {
  const start = position + wire.FRAME_LENGTH
  if (start > bytes.length) throw new Undecodable('truncated', bytes.length)
  const length = wire.frameLength(bytes, position)
  if (length > limits.encryptedStreamBytes) throw new Undecodable('too-large', position)
  if (keyring.size === 0) throw new Undecodable('no-key', position)
  if (start + length > bytes.length) throw new Undecodable('truncated', bytes.length)
  const sealed = bytes.subarray(start, start + length)
  const plain = wire.decrypt(keyring, sealed, wire.streamAdditional(length, label))
  if (typeof plain === 'string') throw new Undecodable(plain, start)
  layers.push({ type: 'encrypt', version: sealed[0] === 0 ? 0 : 1 })
  if (plain.length === 0) throw new Undecodable('empty', 0)
  return plain
}

function inspectPlain(context: Context, bytes: Uint8Array, position: number): InspectedMessage {
  if (bytes[position] !== wire.COMPRESS) return inspectContent(bytes, position)
  const maxBytes = limits.decompressedBytes
  const content = peelCompression(context, bytes, position + 1, bytes.length, maxBytes)
  return inspectContent(content, 0)
}

/**
 * Decodes the message whose type byte is at `position`. Every stream message type is accepted in
 * both directions, because the direction of a captured stream is often a guess.
 */
function inspectContent(bytes: Uint8Array, position: number): InspectedMessage {
  const type = bytes[position]
  const reader = wire.readerOf({ bytes, start: position + 1, end: bytes.length })
  switch (type) {
    case wire.USER: {
      const { length } = read(reader, new wire.UserStreamHeaderView(), wire.decodeUserStreamHeader)
      const { position: start, end } = reader
      if (length > end - start) throw new Undecodable('truncated', end)
      return { type: 'user', payload: hexOf(bytes, start, start + length) }
    }
    case wire.PUSH_PULL:
    case wire.PING:
    case wire.ACK:
    case wire.ERR:
      return inspectStruct(reader, type)
    case wire.COMPRESS:
    case wire.ENCRYPT:
      throw new Undecodable('nested', position)
    default:
      throw new Undecodable('unknown-type', position)
  }
}
