import { Buffer } from './buffer.ts'

/** The simulated cluster has no gossip key, so nothing here is ever asked for but random bytes. */
export const randomBytes = (length: number): Buffer => crypto.getRandomValues(new Buffer(length))

export function randomFillSync(bytes: Uint8Array<ArrayBuffer>): Uint8Array {
  return crypto.getRandomValues(bytes)
}

function unavailable(): never {
  throw new Error('The cluster in the browser runs without encryption.')
}

export {
  unavailable as createCipheriv,
  unavailable as createDecipheriv,
  unavailable as createHash,
  unavailable as createSecretKey,
  unavailable as timingSafeEqual,
}
