import { ACK, NACK } from './message-type.ts'
import { Fields, type Reader } from './reader.ts'
import { Span } from './span.ts'
import type { Writer } from './writer.ts'

// An ack answers a ping. A nack reports that the target of an indirect ping has not answered.
//
// ackResp = 02 map
//   Payload  bytes    the ping delegate's payload, or nil
//   SeqNo    u32      the ping's sequence number
//
// nackResp = 0b map
//   SeqNo    u32      the indirect ping's sequence number
const PAYLOAD = 0
const SEQUENCE = 1
const fields = new Fields('Payload', 'SeqNo')

/** A decoded ack or nack. A nack has no payload. */
export class AckView {
  sequence = 0
  readonly payload = new Span()

  clear(): void {
    this.sequence = 0
    this.payload.clear()
  }
}

export function decodeAck(reader: Reader, view: AckView): boolean {
  view.clear()
  let field = -1
  for (let left = reader.readMapHeader(); left > 0; left--) {
    field = reader.readField(fields, field + 1)
    if (field === PAYLOAD) reader.readSpan(view.payload)
    else if (field === SEQUENCE) view.sequence = reader.readUnsigned(0xffffffff)
    else reader.skip()
    if (reader.failure !== undefined) return false
  }
  return reader.failure === undefined
}

/** Writes an ack with its type byte. An undefined payload is written as nil. */
export function writeAck(writer: Writer, sequence: number, payload?: Uint8Array): void {
  writer.u8(ACK)
  writer.mapHeader(2)
  writer.key(fields, PAYLOAD)
  writer.optional(payload)
  writer.key(fields, SEQUENCE)
  writer.unsigned(sequence)
}

export function writeNack(writer: Writer, sequence: number): void {
  writer.u8(NACK)
  writer.mapHeader(1)
  writer.key(fields, SEQUENCE)
  writer.unsigned(sequence)
}
