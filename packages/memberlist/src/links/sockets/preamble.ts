import { Buffer } from 'node:buffer'
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { type Certificate, certificateOf } from './certificate.ts'
import { PRE_SHARED_KEY } from './handshakes.ts'

// preamble  "hsl" | handshake 1 | key id 4 | random 16 | proof 16
//
// The first bytes of every connection. They prove in 40 bytes and one HMAC that the other side has
// the gossip key, before a TLS handshake is paid for. A preamble that somebody recorded buys no more
// than a handshake that fails: that needs the key itself.

export const PREAMBLE_BYTES = 40
const MAGIC = Buffer.from('hsl')
const KEY_ID_START = MAGIC.length + 1
const KEY_ID_BYTES = 4
const PROVEN_BYTES = 24

const EMPTY = new Uint8Array(0)

/** What a link needs of a gossip key. */
export interface LinkSecret {
  /** Identifies the key to those who have it, and reveals nothing to others. All zero without a key. */
  readonly keyId: Buffer
  readonly proofKey: Buffer
  /** For TLS; undefined: the link is not encrypted. */
  readonly credentials: Credentials | undefined
}

export interface Credentials {
  readonly psk: Buffer
  readonly identity: string
  /** Made at the first call, since a cluster of Node processes never needs it. */
  certificate(): Certificate
}

/** @param key undefined for a cluster without one. Only the labels are compared then. */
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

/** A link that is not encrypted has no handshake, and names the first, which every release takes. */
export function writePreamble(secret: LinkSecret, handshake = PRE_SHARED_KEY): Buffer {
  const named = secret.credentials === undefined ? PRE_SHARED_KEY : handshake
  const proven = Buffer.concat([MAGIC, Buffer.of(named), secret.keyId, randomBytes(16)])
  return Buffer.concat([proven, proof(secret.proofKey, proven)])
}

/** Returns the secret that the preamble proves, if it is one of these, and the handshake it names. */
export function readPreamble(
  preamble: Buffer,
  secrets: readonly LinkSecret[],
): { readonly secret: LinkSecret; readonly handshake: number } | undefined {
  // A socket whose peer has ended gives what there is.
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
