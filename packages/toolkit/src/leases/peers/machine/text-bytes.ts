import { Buffer } from 'node:buffer'

/**
 * Estimates the memory of a string. V8 uses one byte per character for ASCII text, and at most two
 * otherwise.
 */
export function textBytes(text: string): number {
  return Buffer.byteLength(text) === text.length ? text.length : 2 * text.length
}
