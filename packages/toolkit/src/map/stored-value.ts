import { decodeOne, encodeValue, JSON_VALUES, share } from '../codec/values.ts'

// A value as the replicas hold it: its JSON; or, where JSON does not have it all, the form and then the
// data of `values.ts`. No JSON begins with a byte as low as a form. So what an agent is given as JSON by
// HTTP, for the key MAP/KEY, is a value here, and the other way round.

const HIGHEST_FORM = 8

/** @throws HearsayError ERR_DATA */
export function encodeStored(value: unknown): Uint8Array {
  const encoded = encodeValue(value)
  if (encoded.form === JSON_VALUES) return Buffer.from(encoded.text)
  return Buffer.concat([Uint8Array.of(encoded.form), encoded.data])
}

/** Undefined: it is no value of ours. */
export function decodeStored(bytes: Uint8Array): unknown {
  const form = bytes.at(0) ?? JSON_VALUES
  if (form <= HIGHEST_FORM) return share(decodeOne({ form, data: bytes.subarray(1) }))
  try {
    return share(JSON.parse((Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes)).toString()))
  } catch {
    return undefined
  }
}
