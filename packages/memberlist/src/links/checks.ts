import { Buffer } from 'node:buffer'
import { MemberlistError } from '../errors.ts'
import type { Ask } from './frame.ts'
import { type LinkLimits, linkLimits } from './limits.ts'

// A peer closes the link for a frame beyond its limits, so each limit is checked at the call.

/** The most that the type, numbers and lengths of a request or an answer take. */
export const HEAD_BYTES = 20

/** @throws MemberlistError ERR_TOO_LARGE */
export function checkRequest(
  { handler, key = '', data }: Omit<Ask, 'id'>,
  limits: LinkLimits,
): void {
  checkName('The name of a handler', handler)
  checkName('A key', key)
  if (data.length <= limits.questionBytes) return
  // The largest value of a map comes with a header, for which a frame has room.
  const room = limits.frameBytes - HEAD_BYTES - Buffer.byteLength(handler) - Buffer.byteLength(key)
  checkBytes('A request', data.length, room)
}

/** @throws MemberlistError ERR_TOO_LARGE */
export function checkName(what: string, name: string): void {
  checkSize(what, name, linkLimits.nameBytes)
}

/** @throws MemberlistError ERR_TOO_LARGE */
export function checkSize(what: string, data: Uint8Array | string, limit: number): void {
  // No UTF-16 code unit takes more than three bytes, so most text needs no counting.
  if (3 * data.length > limit) checkBytes(what, Buffer.byteLength(data), limit)
}

function checkBytes(what: string, bytes: number, limit: number): void {
  if (bytes <= limit) return
  const text = `${what} may have ${limit} bytes, not ${bytes}. Nothing was sent.`
  throw new MemberlistError('ERR_TOO_LARGE', text)
}
