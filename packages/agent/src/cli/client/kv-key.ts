import { kvLimits } from '@hearsay/kv'
import { toggle } from '../../configuration/flag.ts'
import { usageFailure } from '../../failure.ts'

export const keyOperand = { form: '<key>', meaning: 'the key: 1 to 512 bytes, may contain slashes' }

/** `ApiClient` reads this flag's value. */
export const allowIncomplete = toggle('answer even if the agent has not copied all keys yet')

/** The URL path and query of a request for a key. @throws CommandFailure if the key is invalid */
export function keyPath(key = '', query: Query = {}): string {
  const bytes = Buffer.byteLength(key)
  if (bytes < 1 || bytes > kvLimits.keyBytes || !key.isWellFormed()) {
    throw usageFailure(
      `The key has ${bytes} bytes; expected 1 to ${kvLimits.keyBytes} bytes of UTF-8.`,
      undefined,
      'ERR_KV_KEY',
    )
  }
  // The key goes into the query, because a URL's path loses `.` and `..`, even if they are encoded.
  return `/v1/kv/${queryText({ key, ...query })}`
}

type Query = Readonly<Record<string, string | number | undefined>>

export function queryText(parameters: Query): string {
  const query = new URLSearchParams()
  for (const [name, value] of Object.entries(parameters)) {
    if (value !== undefined) query.set(name, String(value))
  }
  return query.size === 0 ? '' : `?${query.toString()}`
}
