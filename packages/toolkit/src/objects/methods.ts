import { fitsName } from '../common/checks.ts'
import {
  anything,
  type Check,
  integer,
  list,
  optional,
  text,
  tuple,
  where,
} from '../common/shapes.ts'
import type { CallRequest } from './protocol.ts'

type Method = (...given: unknown[]) => unknown

const isOrigin = tuple(text, text, where(text, fitsName))
export const isCall = tuple(
  optional(text),
  optional(list(anything)),
  optional(list(integer)),
  optional(isOrigin),
) as Check<CallRequest>

/** Returns a function that makes the call, or undefined if the object has no such method. */
export function bind(object: object, call: CallRequest): (() => unknown) | undefined {
  const [name = '', given = [], omitted] = call
  const method = methodOf(object, name)
  for (const index of omitted ?? []) if (index in given) given[index] = undefined
  return method && (() => method.apply(object, given))
}

/**
 * Looks up a method by name. The name may come from a browser, so the lookup never reaches a
 * getter, the constructor or `Object.prototype`.
 */
function methodOf(object: object, name: string): Method | undefined {
  if (name in Object.prototype) return undefined
  for (let each: unknown = object; each !== null; each = Object.getPrototypeOf(each)) {
    const property = Object.getOwnPropertyDescriptor(each, name)
    if (property === undefined) continue
    return typeof property.value === 'function' ? (property.value as Method) : undefined
  }
  return undefined
}
