import { limits } from '../limits.ts'
import { USER } from './message-type.ts'
import { Fields, type Reader } from './reader.ts'
import { Span } from './span.ts'
import { Writer } from './writer.ts'

// A user message, which carries the application's own bytes.
//
// In a packet:    user = 08 payload          the rest of the message; may be empty
// On a stream:    user = 08 map payload
//   UserMsgLen  int      the length of the payload
//   Sender      str      the sender's name; our extension, which Go members skip
const LENGTH = 0
const SENDER = 1
const fields = new Fields('UserMsgLen', 'Sender')
/** An upper bound for the bytes that the header and the encryption add to a payload. */
const OVERHEAD_BYTES = limits.nameBytes + 128

export class UserStreamHeaderView {
  length = 0
  readonly sender = new Span()

  clear(): void {
    this.length = 0
    this.sender.clear()
  }
}

/**
 * Decodes the header after the type byte. A length above `limits.userMessageBytes` is `too-large`.
 */
export function decodeUserStreamHeader(reader: Reader, view: UserStreamHeaderView): boolean {
  view.clear()
  let field = -1
  for (let left = reader.readMapHeader(); left > 0; left--) {
    field = reader.readField(fields, field + 1)
    if (field === LENGTH) view.length = reader.readUnsigned(Number.MAX_SAFE_INTEGER)
    else if (field === SENDER) reader.readSpan(view.sender)
    else reader.skip()
    if (reader.failure !== undefined) return false
  }
  if (view.length > limits.userMessageBytes) reader.fail('too-large')
  return reader.failure === undefined
}

export function writeUserPacket(writer: Writer, payload: Uint8Array): void {
  writer.u8(USER)
  writer.raw(payload)
}

/** Writes the type byte and header of a user message on a stream. `length` bytes must follow. */
export function writeUserStreamHeader(writer: Writer, length: number, sender?: Uint8Array): void {
  writer.u8(USER)
  writer.mapHeader(sender === undefined ? 1 : 2)
  writer.key(fields, LENGTH)
  writer.integer(length)
  if (sender === undefined) return
  writer.key(fields, SENDER)
  writer.string(sender)
}

/**
 * Encodes a user message for a stream. Omits the sender's name if that could exceed the size limit.
 */
export function encodeUserStream(payload: Uint8Array, sender: Uint8Array): Uint8Array {
  const maxBytes = payload.length + OVERHEAD_BYTES
  const writer = new Writer(maxBytes)
  const fits = maxBytes <= limits.encryptedStreamBytes
  writeUserStreamHeader(writer, payload.length, fits ? sender : undefined)
  writer.raw(payload)
  return writer.view()
}
