import { Buffer } from 'node:buffer'
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'

// preamble  "hsl" | 1 | key id 4 | random 16 | proof 16
//
// The first bytes of every connection. They prove in 40 bytes and one HMAC that the other side has
// the gossip key, before a TLS handshake is paid for. A preamble that somebody recorded buys no more
// than a handshake that fails: that needs the key itself.

export const PREAMBLE_BYTES = 40
const HEAD = Buffer.from([0x68, 0x73, 0x6c, 1])
const KEY_ID_BYTES = 4
const PROVEN_BYTES = 24

const EMPTY = new Uint8Array(0)

/** What a link needs of a gossip key. */
export interface LinkSecret {
  /** Identifies the key to those who have it, and reveals nothing to others. All zero without a key. */
  readonly keyId: Buffer
  readonly proofKey: Buffer
  /** For TLS; undefined: the link is not encrypted. */
  readonly psk: Buffer | undefined
}

/** @param key undefined for a cluster without one. Only the labels are compared then. */
export function linkSecret(key: Uint8Array | undefined, label: Uint8Array): LinkSecret {
  const derive = (purpose: string, more: Uint8Array = EMPTY): Buffer =>
    createHmac('sha256', key ?? '')
      .update(`hearsay link ${purpose}`)
      .update(more)
      .digest()
  return {
    keyId: key === undefined ? Buffer.alloc(KEY_ID_BYTES) : derive('id').subarray(0, KEY_ID_BYTES),
    proofKey: derive('knock', label),
    psk: key === undefined ? undefined : derive('psk', label),
  }
}

export function writePreamble({ keyId, proofKey }: LinkSecret): Buffer {
  const proven = Buffer.concat([HEAD, keyId, randomBytes(16)])
  return Buffer.concat([proven, proof(proofKey, proven)])
}

/** Returns the secret that the preamble proves, if it is one of these. */
export function readPreamble(
  preamble: Buffer,
  secrets: readonly LinkSecret[],
): LinkSecret | undefined {
  // A socket whose peer has ended gives what there is.
  if (preamble.length !== PREAMBLE_BYTES) return undefined
  const keyId = preamble.subarray(HEAD.length, HEAD.length + KEY_ID_BYTES)
  const secret = secrets.find((each) => each.keyId.equals(keyId))
  if (secret === undefined || !preamble.subarray(0, HEAD.length).equals(HEAD)) return undefined
  const expected = proof(secret.proofKey, preamble.subarray(0, PROVEN_BYTES))
  return timingSafeEqual(expected, preamble.subarray(PROVEN_BYTES)) ? secret : undefined
}

function proof(proofKey: Buffer, proven: Buffer): Buffer {
  return createHmac('sha256', proofKey).update(proven).digest().subarray(0, 16)
}
