import * as wire from '@hearsay/memberlist/wire'
import { attempt, type Context, type InspectedMessage } from './inspection.ts'
import { type Labelled, peelCompression, peelLabel } from './layers.ts'
import { hexOf, inspectStruct } from './message.ts'
import { Undecodable } from './undecodable.ts'

type Position = Omit<Labelled, 'label'>

/**
 * Decodes a packet through the same layers that a member's `PacketOpener` and `MessageCursor` use.
 */
export function inspectPacket(
  context: Context,
  packet: Uint8Array,
  messages: InspectedMessage[],
): void {
  if (packet.length === 0) throw new Undecodable('empty', 0)
  let allowance = wire.PACKET_DECOMPRESSED_BYTES
  const walk = (bytes: Uint8Array, start: number, end: number, layersLeft: number): void => {
    const type = bytes[start]
    if (start >= end) throw new Undecodable('empty', start)
    if (type !== wire.COMPOUND && type !== wire.COMPRESS) {
      messages.push(inspectMessage(bytes, start, end))
      return
    }
    if (layersLeft === 0) throw new Undecodable('nested', start)
    if (type === wire.COMPRESS) {
      const content = peelCompression(context, bytes, start + 1, end, allowance)
      allowance -= content.length
      walk(content, 0, content.length, layersLeft - 1)
      return
    }
    const cursor = new wire.CompoundCursor()
    const isWhole = cursor.reset(bytes, start + 1, end)
    context.layers.push({ type: 'compound', count: start + 1 < end ? bytes[start + 1] : 0 })
    while (isWhole && cursor.next()) {
      attempt(messages, () => walk(bytes, cursor.start, cursor.end, layersLeft - 1))
    }
    if (cursor.failure !== undefined) {
      throw new Undecodable(cursor.failure, isWhole ? cursor.end : start + 1)
    }
  }
  const plain = peelEncryption(context, peelLabel(context, packet))
  const { bytes, position } = peelChecksum(context, plain)
  if (bytes[position] !== wire.COMPRESS) {
    walk(bytes, position, bytes.length, wire.MAX_NESTED_LAYERS)
    return
  }
  // The whole packet is compressed. A real member does not count this outer layer towards its
  // limits for nested layers, so we do not either. The nesting depth and the decompression budget
  // (`allowance`) stay unchanged.
  const content = peelCompression(context, bytes, position + 1, bytes.length, allowance)
  walk(content, 0, content.length, wire.MAX_NESTED_LAYERS)
}

function inspectMessage(bytes: Uint8Array, start: number, end: number): InspectedMessage {
  const type = bytes[start]
  if (type === wire.USER) return { type: 'user', payload: hexOf(bytes, start + 1, end) }
  // Error and push/pull messages are valid only on streams.
  if (type === wire.ERR || type === wire.PUSH_PULL) throw new Undecodable('unknown-type', start)
  return inspectStruct(wire.readerOf({ bytes, start: start + 1, end }), type)
}

/**
 * Decrypts the packet if it is encrypted. Packets have no type byte for encryption, so we try the
 * keys. If no key fits and the bytes do not look encrypted, they are treated as plaintext. A member
 * does the same when it accepts unencrypted packets.
 */
function peelEncryption(
  { keyring, layers }: Context,
  { bytes, position, label }: Labelled,
): Position {
  const sealed = bytes.subarray(position)
  const text = keyring.size > 0 ? wire.decrypt(keyring, sealed, label) : 'no-key'
  if (typeof text !== 'string') {
    layers.push({ type: 'encrypt', version: sealed[0] === 0 ? 0 : 1 })
    return { bytes: text, position: 0 }
  }
  if (text === 'padding' || wire.looksEncrypted(bytes, position, bytes.length))
    throw new Undecodable(text, position)
  return { bytes, position }
}

function peelChecksum({ layers }: Context, { bytes, position }: Position): Position {
  if (bytes[position] !== wire.HAS_CRC || bytes.length - position < wire.CHECKSUM_LENGTH) {
    return { bytes, position }
  }
  const start = position + wire.CHECKSUM_LENGTH
  const ok = wire.crc32(bytes, start) === wire.asBuffer(bytes).readUInt32BE(position + 1)
  layers.push({ type: 'crc', ok })
  if (!ok) throw new Undecodable('checksum', position)
  return { bytes, position: start }
}
