import { parseJsonInput } from '@hearsay/input'
import { Keyring } from '@hearsay/memberlist'
import { z } from 'zod'
import { addressText } from '../../configuration/address.ts'
import { readKey } from '../../configuration/key.ts'
import { readGiven } from '../../configuration/refusal.ts'
import { asUsage, usageFailure } from '../../failure.ts'
import { type Channel, channels } from './inspection.ts'
import { readCapture } from './pcap.ts'

export interface InspectInput {
  readonly bytes: Uint8Array
  readonly channel: Channel
  readonly keys: Keyring
  readonly label: string | undefined
  readonly seen?: { readonly time: string; readonly source: string; readonly destination: string }
}

export type InspectDefaults = Omit<InspectInput, 'bytes' | 'seen'>

/**
 * The schema of one JSON input line. Capture tools tend to write every field, so optional fields
 * may be null. `key` and `label` may also be empty.
 */
const lineSchema = z.looseObject({
  hex: z.string(),
  channel: z.enum(channels).nullish(),
  key: z.union([z.string(), z.array(z.string())]).nullish(),
  label: z.string().nullish(),
})

/**
 * Parses hexadecimal digits, optionally separated by spaces or colons. Returns undefined if the
 * text is not valid hex.
 */
export function bytesFromHex(text: string): Uint8Array | undefined {
  const digits = text.replace(/^0x/i, '').replace(/[\s:]/g, '')
  if (digits.length % 2 !== 0 || !/^[0-9a-f]*$/i.test(digits)) return undefined
  return Uint8Array.from(Buffer.from(digits, 'hex'))
}

/**
 * Parses text with one input on each line: either hexadecimal digits, or a JSON object with a `hex`
 * field.
 */
export function* textInputs(
  text: string,
  source: string,
  defaults: InspectDefaults,
): Generator<InspectInput> {
  let number = 0
  for (const line of text.split(/\r\n?|\n/)) {
    number++
    const trimmed = line.trim()
    if (trimmed === '') continue
    const where = `${source}, line ${number}`
    if (trimmed.startsWith('{')) yield jsonInput(trimmed, where, defaults)
    else yield { ...defaults, bytes: hexOf(trimmed, where) }
  }
}

function jsonInput(line: string, where: string, defaults: InspectDefaults): InspectInput {
  const value = asUsage(() => parseJsonInput(line, where))
  const parsed = lineSchema.safeParse(value)
  if (!parsed.success) {
    const [issue] = parsed.error.issues
    const what = `${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`
    throw usageFailure(`${where} is not valid: ${what}; expected {"hex": "…"}.`)
  }
  const { hex, channel, key, label } = parsed.data
  const own = [key ?? []].flat().filter((each) => each !== '')
  return {
    bytes: hexOf(hex, where),
    channel: channel ?? defaults.channel,
    keys: key == null ? defaults.keys : new Keyring(own.map((each) => keyOf(each, where))),
    label: label ?? defaults.label,
  }
}

function hexOf(text: string, where: string): Uint8Array {
  const bytes = bytesFromHex(text)
  if (bytes !== undefined) return bytes
  throw usageFailure(`${where} is not hexadecimal; expected two digits for each byte.`)
}

function keyOf(text: string, where: string): Uint8Array {
  return readGiven(`${where}: key`, () => readKey(text))
}

/**
 * Extracts the inputs from a pcap or pcapng file. `notes` reports skipped frames and a truncated
 * file. Returns undefined if the content is no capture.
 */
export function captureInputs(
  content: Uint8Array,
  source: string,
  defaults: InspectDefaults,
  ports: readonly number[],
): { inputs: InspectInput[]; notes: string[] } | undefined {
  const reading = readCapture(content, ports.length === 0 ? {} : { ports })
  if (reading === undefined) return undefined
  const { inputs, skipped, truncated } = reading
  const frames = Object.entries(skipped).filter(([, count]) => count > 0)
  return {
    inputs: inputs.map((input) => ({
      ...defaults,
      channel: input.channel,
      bytes: input.bytes,
      seen: {
        time: new Date(input.timeMs).toISOString(),
        source: addressText(input.source.host, input.source.port),
        destination: addressText(input.destination.host, input.destination.port),
      },
    })),
    notes: [
      ...frames.map(([reason, count]) => `${source}: ${count} frames skipped (${reason}).`),
      ...(truncated ? [`${source} ends in the middle of a frame.`] : []),
    ],
  }
}
