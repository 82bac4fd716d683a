import { PING } from './message-type.ts'
import { Fields, readerOf } from './reader.ts'
import type { StreamMessage } from './stream.ts'
import { Writer } from './writer.ts'

// The request to watch a member for a crash, which is a TCP ping with an extra field. Members that
// do not know the field skip it, reply with a plain ack and close the stream.
//
// watch = 00 map
//   Node   str    the member to watch
//   Watch  bool   true
//
// A member that agrees answers with the byte `HELD`, outside any message, and keeps the stream open.
// Before it closes the stream on purpose, it sends the byte `RELEASED`. Nothing else is ever sent.
const NODE = 0
const WATCH = 1
const fields = new Fields('Node', 'Watch')

/** The two bytes that a watched member sends. No other message starts with either. */
export const HELD = 0xf6
export const RELEASED = 0xf7

export function encodeWatch(node: Uint8Array): Uint8Array {
  const writer = new Writer(node.length + 24)
  writer.u8(PING)
  writer.mapHeader(2)
  writer.key(fields, NODE)
  writer.string(node)
  writer.key(fields, WATCH)
  writer.boolean(true)
  return writer.take()
}

export function isWatch(ping: StreamMessage): boolean {
  const reader = readerOf(ping)
  let wanted = false
  for (let left = reader.readMapHeader(); left > 0 && reader.failure === undefined; left--) {
    if (reader.readField(fields, 0) === WATCH) wanted = reader.readBoolean()
    else reader.skip()
  }
  return wanted && reader.failure === undefined
}
