// Metrics scrapers, port scanners and misconfigured clients also reach the gossip port. We must not
// report them as members with a wrong label or key. These checks use the first bytes to tell
// members from other programs.

import { ACK, COMPRESS, ENCRYPT, ERR, PING, PUSH_PULL, USER } from './message-type.ts'

/** How many bytes `beginsLikeStream` needs. */
export const SIGNATURE_LENGTH = 2

const streamTypes: ReadonlySet<number> = new Set([PING, ACK, PUSH_PULL, USER, COMPRESS, ERR])

/**
 * Whether these bytes look like the start of a memberlist stream. `start` must point past any
 * label. The type byte alone is not enough to tell: `ENCRYPT` (10) is also the newline character,
 * and many other protocols begin with 0, which is `PING`.
 */
export function beginsLikeStream(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start < SIGNATURE_LENGTH) return false
  const type = bytes[start]
  const next = bytes[start + 1]
  // In an encrypted stream, `next` is the top byte of a 32-bit length. It is at most 1, because no
  // member sends an encrypted stream of 32 MiB or more.
  if (type === ENCRYPT) return next <= 1
  // Every message starts with a struct, which is a msgpack map of up to 15 fields.
  return streamTypes.has(type) && (next & 0xf0) === 0x80
}

/** Whether a packet without a label starts with a message type or an encryption version. */
export function beginsLikePacket(bytes: Uint8Array, start: number): boolean {
  return bytes[start] <= ERR
}
