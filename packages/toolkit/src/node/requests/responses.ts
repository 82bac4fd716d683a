import type { OutgoingResponse } from '@hearsay/memberlist/links'
import { encodeContent } from '../../codec/content.ts'
import { HearsayError } from '../../common/errors.ts'

/**
 * The maximum length of an error message that is sent to a caller. Some messages include a whole
 * query or its data.
 */
const TEXT_LENGTH = 10_000

export const NO_HANDLER = { outcome: 'no-handler', form: 0, data: new Uint8Array(0) } as const
export const OVERLOAD = { ...NO_HANDLER, outcome: 'overload' } as const

/**
 * Whether the value has a `then` method. Query builders and promises from other realms are not
 * instances of `Promise`.
 */
export function isThenable(value: unknown): boolean {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function'
}

/** @throws HearsayError ERR_DATA, ERR_TOO_LARGE */
export function returned(result: unknown): OutgoingResponse {
  const { form, data } = encodeContent(result)
  return { outcome: 'value', form, data }
}

export function threw(error: unknown): OutgoingResponse {
  return { outcome: 'threw', ...encodeContent(described(error)) }
}

/**
 * The fields of an error that are sent to another process. Other properties are omitted, because
 * they may contain secrets.
 */
export interface Thrown {
  readonly name?: string | undefined
  readonly message: string
  readonly code?: string | number | undefined
  readonly stack?: string | undefined
}

/**
 * Extracts the fields of an error that are sent to the caller. If a handler rethrows the
 * ERR_HANDLER of a request that it made itself, the cause of that error is sent instead. The first
 * caller in a chain of requests thus gets the original error.
 */
export function described(error: unknown): Thrown {
  try {
    const isPassedOn = error instanceof HearsayError && error.code === 'ERR_HANDLER'
    const original = isPassedOn ? (error.cause ?? error) : error
    const { name, message, code, stack } = Object(original) as Record<string, unknown>
    return {
      name: textOf(name),
      message: textOf(message) ?? String(original).slice(0, TEXT_LENGTH),
      code: Number.isFinite(code) ? (code as number) : textOf(code),
      stack: textOf(stack, 2 * TEXT_LENGTH),
    }
  } catch {
    return { message: 'It threw something that cannot be shown as text.' }
  }
}

/**
 * Rebuilds a remote handler's error. Its stack is not enumerable, so a server that serializes the
 * error as JSON does not reveal it.
 */
export function causeOf(thrown: unknown): Error {
  const { name = 'Error', message, code, stack } = described(thrown ?? '')
  const cause = Object.defineProperty(new Error(message), 'message', { enumerable: true })
  cause.stack = stack ?? `${name}: ${message}`
  return Object.assign(cause, { name, code })
}

function textOf(value: unknown, length = TEXT_LENGTH): string | undefined {
  return typeof value === 'string' ? value.slice(0, length) : undefined
}
