import { Buffer } from 'node:buffer'
import { MemberlistError } from '../errors.ts'
import { linkLimits } from './limits.ts'

// A peer closes the link for a frame beyond its limits, so each limit is checked at the call.

/** @throws MemberlistError ERR_TOO_LARGE */
export function checkName(what: string, name: string): void {
  // No UTF-16 code unit takes more than three bytes.
  if (3 * name.length <= linkLimits.nameBytes) return
  checkBytes(what, Buffer.byteLength(name), linkLimits.nameBytes)
}

/** @throws MemberlistError ERR_TOO_LARGE */
export function checkBytes(what: string, bytes: number, limit: number): void {
  if (bytes <= limit) return
  const text = `${what} may have ${limit} bytes, not ${bytes}. Nothing was sent.`
  throw new MemberlistError('ERR_TOO_LARGE', text)
}
