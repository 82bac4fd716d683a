import { Buffer } from 'node:buffer'
import { MemberlistError } from '../errors.ts'
import { type LinkLimits, linkLimits } from './limits.ts'
import type { OutgoingRequest } from './requests/types.ts'
import type { Publication } from './topics/topic.ts'

// A peer closes the link when a frame exceeds its limits, so we check each limit before sending.

/** The room that a frame keeps for the type, numbers and lengths of a request or response. */
export const HEAD_BYTES = 20

/** @throws MemberlistError ERR_TOO_LARGE */
export function checkRequest(
  { handler, key = '', headers = '', data }: Omit<OutgoingRequest, 'settle' | 'timeoutMs'>,
  limits: LinkLimits,
): void {
  checkName('The name of a handler', handler)
  checkName('A key', key)
  checkSize('Headers', headers, limits.headersBytes)
  if (typeof data === 'string') checkSize('A request', data, limits.requestBytes)
  else if (data.length > limits.requestBytes) {
    // A binary payload may exceed `requestBytes` as long as it fits into a frame, because the
    // toolkit's replicated map adds a prefix to values that may already have the maximum size.
    const names = Buffer.byteLength(handler) + Buffer.byteLength(key)
    checkSize('A request', data, limits.frameBytes - HEAD_BYTES - names)
  }
}

/** @throws MemberlistError ERR_TOO_LARGE */
export function checkPublication(
  { topic, headers = '', data }: Publication,
  limits: LinkLimits,
): void {
  checkName('The name of a topic', topic)
  checkSize('Headers', headers, limits.headersBytes)
  // Allow two more bytes for the array brackets around a JSON message.
  checkSize('A publication', data, limits.publicationBytes + 2)
}

/** @throws MemberlistError ERR_TOO_LARGE */
export function checkName(what: string, name: string): void {
  checkSize(what, name, linkLimits.nameBytes)
}

export function fits(data: Uint8Array | string, limitBytes: number): boolean {
  // A UTF-16 code unit needs at most three bytes in UTF-8, so most strings need not be measured.
  return 3 * data.length <= limitBytes || Buffer.byteLength(data) <= limitBytes
}

function checkSize(what: string, data: Uint8Array | string, limitBytes: number): void {
  if (fits(data, limitBytes)) return
  const text = `${what} may have ${limitBytes} bytes, not ${Buffer.byteLength(data)}. Nothing was sent.`
  throw new MemberlistError('ERR_TOO_LARGE', text)
}
