import { decodeOne, encodeValue, JSON_VALUES, share } from '../codec/values.ts'

// The stored format of a map value. A value that JSON can represent is stored as JSON text. Any
// other value is stored as one `form` byte, which identifies the encoding (see `values.ts`),
// followed by the encoded data. The two cannot be confused, because JSON never starts with such a
// low byte. As a result, JSON that is written to the key MAP/KEY through an agent's HTTP API is a
// valid map value, and a map value that JSON can represent can be read there as JSON.

const HIGHEST_FORM = 8

/** @throws HearsayError ERR_DATA */
export function encodeStored(value: unknown): Uint8Array {
  const encoded = encodeValue(value)
  if (encoded.form === JSON_VALUES) return Buffer.from(encoded.text)
  return Buffer.concat([Uint8Array.of(encoded.form), encoded.data])
}

/**
 * Decodes a stored map value. Returns undefined if the bytes are neither JSON text nor a valid
 * binary encoding.
 */
export function decodeStored(bytes: Uint8Array): unknown {
  const form = bytes.at(0) ?? JSON_VALUES
  if (form <= HIGHEST_FORM) return share(decodeOne({ form, data: bytes.subarray(1) }))
  try {
    return share(JSON.parse((Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes)).toString()))
  } catch {
    return undefined
  }
}
