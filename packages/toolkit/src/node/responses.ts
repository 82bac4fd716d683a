import type { OutgoingResponse } from '@hearsay/memberlist/links'
import { encodeContent } from '../codec/content.ts'

/** Some messages have a whole query in them, or what it was about. */
const MESSAGE_LENGTH = 10_000

export const NO_HANDLER = { outcome: 'no-handler', form: 0, data: new Uint8Array(0) } as const

/** Query builders and promises of other realms are no instances of `Promise`. */
export function isThenable(value: unknown): boolean {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function'
}

/** @throws HearsayError ERR_DATA, ERR_TOO_LARGE */
export function returned(result: unknown): OutgoingResponse {
  const { form, data } = encodeContent(result)
  return { outcome: 'value', form, data }
}

export function threw(error: unknown): OutgoingResponse {
  try {
    return { outcome: 'threw', ...encodeContent(described(error)) }
  } catch {
    return threw('It threw something that cannot be shown as text.')
  }
}

/** The part of an error that another process gets: no stack, and nothing that may be secret. */
export function described(error: unknown): {
  readonly message: string
  readonly code: string | undefined
} {
  const message = String(error instanceof Error ? error.message : error).slice(0, MESSAGE_LENGTH)
  if (!(error instanceof Error)) return { message, code: undefined }
  const code = 'code' in error && typeof error.code === 'string' ? error.code : undefined
  return { message, code }
}
