import { fitsName } from '../common/checks.ts'
import type { CallRequest } from './protocol.ts'

type Method = (...given: unknown[]) => unknown

export function isCall(value: unknown): value is CallRequest {
  if (!Array.isArray(value)) return false
  const [method = '', given = [], omitted = [], origin] = value as unknown[]
  if (origin !== undefined && !isOrigin(origin)) return false
  return typeof method === 'string' && Array.isArray(given) && Array.isArray(omitted)
}

function isOrigin(value: unknown): boolean {
  if (!Array.isArray(value) || value.length !== 3) return false
  const [key, member, handler] = value as unknown[]
  return (
    typeof key === 'string' &&
    typeof member === 'string' &&
    typeof handler === 'string' &&
    fitsName(handler)
  )
}

/** Returns a function that makes the call, or undefined if the object has no such method. */
export function bind(object: object, call: CallRequest): (() => unknown) | undefined {
  const [name = '', given = [], omitted] = call
  const method = methodOf(object, name)
  for (const index of omitted ?? []) if (index in given) given[index] = undefined
  return method && (() => method.apply(object, given))
}

/** The name may come from a browser, so it reaches no getter, constructor or `Object.prototype`. */
function methodOf(object: object, name: string): Method | undefined {
  if (name in Object.prototype) return undefined
  for (let each: unknown = object; each !== null; each = Object.getPrototypeOf(each)) {
    const property = Object.getOwnPropertyDescriptor(each, name)
    if (property === undefined) continue
    return typeof property.value === 'function' ? (property.value as Method) : undefined
  }
  return undefined
}
