import { Buffer } from 'node:buffer'
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { type Certificate, certificateOf } from './certificate.ts'
import { PRE_SHARED_KEY } from './handshakes.ts'

// preamble  "hsl" | handshake 1 | key id 4 | random 16 | proof 16
//
// The preamble is the first 40 bytes of every link connection. With one HMAC, it proves that the
// dialling side has the gossip key, before we spend time on a TLS handshake. An attacker cannot
// open a link by replaying a preamble, because the TLS handshake that follows needs the key itself.

export const PREAMBLE_BYTES = 40
const MAGIC = Buffer.from('hsl')
const KEY_ID_START = MAGIC.length + 1
const KEY_ID_BYTES = 4
const PROVEN_BYTES = 24

const EMPTY = new Uint8Array(0)

/** The secrets that a link derives from one gossip key. */
export interface LinkSecret {
  /**
   * Identifies the key to members that have it, and reveals nothing to others. All its bytes are
   * zero if the cluster has no key.
   */
  readonly keyId: Buffer
  readonly proofKey: Buffer
  /** The credentials for TLS, or undefined if the link is not encrypted. */
  readonly credentials: Credentials | undefined
}

export interface Credentials {
  readonly psk: Buffer
  readonly identity: string
  /**
   * Returns the TLS certificate, and creates it on the first call. Links between Node processes use
   * the pre-shared key instead, so they never need it.
   */
  certificate(): Certificate
}

/** @param key the gossip key. If the cluster has none, the preamble proves only the label. */
export function linkSecret(key: Uint8Array | undefined, label: Uint8Array): LinkSecret {
  const derive = (purpose: string, more: Uint8Array = EMPTY): Buffer =>
    createHmac('sha256', key ?? '')
      .update(`hearsay link ${purpose}`)
      .update(more)
      .digest()
  const proofKey = derive('knock', label)
  if (key === undefined) {
    return { keyId: Buffer.alloc(KEY_ID_BYTES), proofKey, credentials: undefined }
  }
  const keyId = derive('id').subarray(0, KEY_ID_BYTES)
  const seed = derive('certificate', label)
  let certificate: Certificate | undefined
  const credentials = {
    psk: derive('psk', label),
    identity: keyId.toString('hex'),
    certificate: () => (certificate ??= certificateOf(seed)),
  }
  return { keyId, proofKey, credentials }
}

/**
 * Builds a preamble, the first bytes of a connection. An unencrypted link always requests the
 * `PRE_SHARED_KEY` handshake.
 */
export function writePreamble(secret: LinkSecret, handshake = PRE_SHARED_KEY): Buffer {
  const named = secret.credentials === undefined ? PRE_SHARED_KEY : handshake
  const proven = Buffer.concat([MAGIC, Buffer.of(named), secret.keyId, randomBytes(16)])
  return Buffer.concat([proven, proof(secret.proofKey, proven)])
}

/**
 * Verifies a preamble against `secrets`. Returns the matching secret and the requested handshake.
 */
export function readPreamble(
  preamble: Buffer,
  secrets: readonly LinkSecret[],
): { readonly secret: LinkSecret; readonly handshake: number } | undefined {
  // The preamble is shorter if the peer closed the connection early.
  if (preamble.length !== PREAMBLE_BYTES) return undefined
  const keyId = preamble.subarray(KEY_ID_START, KEY_ID_START + KEY_ID_BYTES)
  const secret = secrets.find((each) => each.keyId.equals(keyId))
  if (secret === undefined || !preamble.subarray(0, MAGIC.length).equals(MAGIC)) return undefined
  const expected = proof(secret.proofKey, preamble.subarray(0, PROVEN_BYTES))
  if (!timingSafeEqual(expected, preamble.subarray(PROVEN_BYTES))) return undefined
  return { secret, handshake: preamble[MAGIC.length] }
}

function proof(proofKey: Buffer, proven: Buffer): Buffer {
  return createHmac('sha256', proofKey).update(proven).digest().subarray(0, 16)
}
