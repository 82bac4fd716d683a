import { type ErrorCode, MemberlistError } from '../../errors.ts'
import { JSON_ARRAY, parseArray, toBytes } from '../../links/content.ts'
import type { OutgoingResponse, RequestResult } from '../../links/requests/types.ts'

/** The maximum length of each text of an error that is sent to the caller. */
const TEXT_LENGTH = 10_000
const NO_REASON = 'It gave no reason.'

/** The response for a handler that has failed, in the format that the toolkit uses too. */
export function threw(error: unknown): OutgoingResponse {
  return { outcome: 'threw', form: JSON_ARRAY, data: JSON.stringify(described(error)) }
}

/** The error for a request that did not end with a reply. */
export function requestError(
  name: string,
  handler: string,
  result: RequestResult | { readonly outcome: 'overload' | 'no-links' },
): MemberlistError {
  const error = (code: ErrorCode, text: string, cause?: Error): MemberlistError =>
    new MemberlistError(code, text, { data: { name, handler }, cause })
  const what = `"${handler}" on ${name}`
  switch (result.outcome) {
    case 'threw': {
      const { message, ...rest } = described(parseArray(toBytes(result).data, 0, 1)?.[0])
      const cause = Object.assign(new Error(message), rest)
      return error('ERR_HANDLER', `${what} failed: ${message}`, cause)
    }
    case 'no-links':
      return error('ERR_NO_HANDLER', `${name} has no open MemberLinks. Nothing ran.`)
    case 'no-handler':
    case 'not-owner':
      return error('ERR_NO_HANDLER', `Nothing handles ${what}. Nothing ran.`)
    case 'overload':
      return error('ERR_OVERLOAD', `Too many requests wait for ${what}. Nothing ran.`)
    case 'late':
      return result.isUnsent
        ? error('ERR_TIMEOUT', `${what} could not be reached in time. Nothing ran.`)
        : error('ERR_TIMEOUT', `${what} did not answer in time. It may have run.`)
    case 'unsent':
      return error('ERR_MEMBER_GONE', `${name} is gone. Nothing ran.`)
    default:
      return error(
        'ERR_MEMBER_GONE',
        `The connection broke before ${what} answered. It may have run.`,
      )
  }
}

/** Picks the fields of an error that the caller gets. Other fields may contain secrets. */
function described(error: unknown): { message: string; name?: string; code?: unknown } {
  try {
    const { name, message = error, code } = Object(error) as Record<string, unknown>
    return {
      message: textOf(message) ?? NO_REASON,
      name: textOf(name) ?? 'Error',
      code: typeof code === 'number' ? code : textOf(code),
    }
  } catch {
    return { message: NO_REASON }
  }
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' ? value.slice(0, TEXT_LENGTH) : undefined
}
