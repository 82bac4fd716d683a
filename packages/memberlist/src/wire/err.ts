import { ERR } from './message-type.ts'
import { Fields, type Reader } from './reader.ts'
import { Span } from './span.ts'
import type { Writer } from './writer.ts'

// The err message, with which a member refuses a request on a stream:
//
// err = 0d map
//   Error    str      the reason, as readable text
const MESSAGE = 0
const fields = new Fields('Error')

export class ErrView {
  readonly message = new Span()

  clear(): void {
    this.message.clear()
  }
}

export function decodeErr(reader: Reader, view: ErrView): boolean {
  view.clear()
  let field = -1
  for (let left = reader.readMapHeader(); left > 0; left--) {
    field = reader.readField(fields, field + 1)
    if (field === MESSAGE) reader.readSpan(view.message)
    else reader.skip()
    if (reader.failure !== undefined) return false
  }
  return reader.failure === undefined
}

export function writeErr(writer: Writer, message: Uint8Array): void {
  writer.u8(ERR)
  writer.mapHeader(1)
  writer.key(fields, MESSAGE)
  writer.string(message)
}
