import { Buffer } from 'node:buffer'
import { type Content, linkLimits, type OutgoingContent, PARSED } from '@hearsay/memberlist/links'
import { HearsayError } from '../common/errors.ts'
import { encodeOne, encodeValue, JSON_VALUES } from './values.ts'

/**
 * JSON text that is longer than this is converted to bytes, so that a large pending request is
 * stored outside the JavaScript heap.
 */
const MAX_TEXT_LENGTH = 1_024
const UNDEFINED = encodeOne(undefined)
const NO_BYTES = new Uint8Array(0)

/**
 * Encodes the value of a request or response.
 * @throws HearsayError ERR_DATA, ERR_TOO_LARGE
 */
export function encodeContent(value: unknown): OutgoingContent {
  if (value === undefined) return UNDEFINED
  const encoded = encodeValue(value)
  if (encoded.form !== JSON_VALUES) return checked(encoded)
  const { form, text } = encoded
  return text.length <= MAX_TEXT_LENGTH
    ? { form, data: text }
    : checked({ form, data: Buffer.from(`[${text}]`) })
}

/**
 * Converts outgoing content to the form in which another process would receive it. It is used when
 * a process sends a request to itself.
 */
export function asReceived({ form, data }: OutgoingContent): Content {
  if (typeof data !== 'string') return { form, data }
  return { form: PARSED, data: NO_BYTES, value: JSON.parse(data) }
}

function checked(content: OutgoingContent): OutgoingContent {
  // The array brackets around a JSON value do not count towards its size.
  const length = content.data.length - (content.form === JSON_VALUES ? 2 : 0)
  if (length <= linkLimits.requestBytes) return content
  throw new HearsayError(
    'ERR_TOO_LARGE',
    `A request or a response may have ${linkLimits.requestBytes} bytes, not ${length}.`,
  )
}
