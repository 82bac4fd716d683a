// Encodes and decodes the network coordinates in acks, and the payloads of Serf's internal queries
// and their responses.
import { bytesFromHost } from '@hearsay/memberlist'
import type { Address } from './messages.ts'
import {
  asBytes,
  asList,
  asNumber,
  asText,
  encode,
  fieldsOf,
  Malformed,
  orUndefined,
} from './msgpack.ts'

const COORDINATE = 1
const CONFLICT_RESPONSE = 6
const KEY_REQUEST = 7
const KEY_RESPONSE = 8
const COORDINATE_VALUES = 64
/**
 * The largest accepted component of a coordinate, in seconds. No real network is this slow, and
 * much larger values would make our own coordinate overflow.
 */
const MAX_COMPONENT = 1_000
export const DIMENSIONS = 8

/** A Vivaldi network coordinate. Distances are in seconds, as in Serf and Consul. */
export interface Coordinate {
  readonly vector: readonly number[]
  /** The relative error of the round-trip times that this coordinate predicts, from 0 to 1.5. */
  readonly error: number
  readonly adjustment: number
  readonly height: number
}

export function encodeCoordinate({ vector, error, adjustment, height }: Coordinate): Uint8Array {
  return encode(COORDINATE, { Vec: vector, Error: error, Adjustment: adjustment, Height: height })
}

export const decodeCoordinate = orUndefined((bytes): Coordinate => {
  const fields = fieldsOf(COORDINATE, bytes, COORDINATE_VALUES)
  const coordinate = {
    vector: asList(fields.get('Vec')).map(asNumber),
    error: asNumber(fields.get('Error')),
    adjustment: asNumber(fields.get('Adjustment')),
    height: asNumber(fields.get('Height')),
  }
  if (!isPlausible(coordinate)) throw new Malformed()
  return coordinate
})

export function isPlausible({ vector, error, adjustment, height }: Coordinate): boolean {
  const isNear = [...vector, error, adjustment, height].every(
    (value) => Math.abs(value) <= MAX_COMPONENT,
  )
  return isNear && vector.length === DIMENSIONS && error >= 0 && height >= 0
}

/**
 * Encodes our response to a query about a name conflict: the name and address of the member that
 * holds the disputed name. Serf reads only the address, so we omit the member's tags and status.
 */
export function encodeConflictResponse(holder: Address | undefined): Uint8Array {
  if (holder === undefined) return encode(CONFLICT_RESPONSE, null)
  const { name, host, port } = holder
  return encode(CONFLICT_RESPONSE, { Name: name, Addr: bytesFromHost(host) ?? null, Port: port })
}

export function encodeKeyRequest(key: Uint8Array | undefined): Uint8Array {
  return encode(KEY_REQUEST, { Key: key ?? null })
}

export const decodeKeyRequest = orUndefined((bytes) =>
  asBytes(fieldsOf(KEY_REQUEST, bytes).get('Key')),
)

/**
 * One member's response to a key operation. Only the response to `list` contains keys, in base64.
 */
export interface KeyResponse {
  readonly ok: boolean
  readonly message: string
  readonly keys: readonly string[]
  /** The member's primary key. It is empty in responses from older releases of Serf. */
  readonly primary: string
}

export function encodeKeyResponse({ ok, message, keys, primary }: KeyResponse): Uint8Array {
  return encode(KEY_RESPONSE, { Result: ok, Message: message, Keys: keys, PrimaryKey: primary })
}

export const decodeKeyResponse = orUndefined((bytes): KeyResponse => {
  const fields = fieldsOf(KEY_RESPONSE, bytes)
  return {
    ok: fields.get('Result') === true,
    message: asText(fields.get('Message')),
    keys: asList(fields.get('Keys')).map((key) => asText(key)),
    primary: asText(fields.get('PrimaryKey')),
  }
})
