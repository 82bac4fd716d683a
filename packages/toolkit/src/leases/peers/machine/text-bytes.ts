import { Buffer } from 'node:buffer'

/** V8 needs one byte for each character of ASCII text, and otherwise two at most. */
export function textBytes(text: string): number {
  return Buffer.byteLength(text) === text.length ? text.length : 2 * text.length
}
