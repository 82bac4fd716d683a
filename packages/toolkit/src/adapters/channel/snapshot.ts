import { decodeOne, encodeOne } from '../../codec/values.ts'
import { attempt } from '../support/attempt.ts'
import { asJson } from './as-json.ts'

/**
 * Returns a copy of the value as other processes would receive it, or undefined if it cannot be
 * encoded.
 */
export function snapshot<Value>(value: Value, exact: boolean = false): Value | undefined {
  const encoded =
    attempt(() => encodeOne(value)) ?? (exact ? undefined : attempt(() => encodeOne(asJson(value))))
  return encoded && (decodeOne(encoded) as Value)
}
