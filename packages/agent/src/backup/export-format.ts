/*
 * An export is JSON, one object a line:
 *
 *     {"format":"hearsay-kv","version":1}
 *     {"key":"motd","base64":"aGk=","expiresAt":"2030-01-01T00:00:00.000Z","crc32":…}
 *     {"keys":1}
 *
 * It is plain ASCII, so that it survives shells that transcode what they redirect.
 */
import { crc32 } from 'node:zlib'
import { kvLimits } from '@hearsay/kv'
import { encodingOf } from '@hearsay/memberlist/internal'
import { z } from 'zod'
import { CommandFailure, exitCodes } from '../failure.ts'

const FORMAT = 'hearsay-kv'
const VERSION = 1
/** A line has room for the largest value in base64, and the longest key in escapes. */
const MAX_LINE_LENGTH = Math.ceil(kvLimits.valueBytes / 3) * 4 + 8 * kvLimits.keyBytes
const CHUNK_LENGTH = 65_536

export interface ExportEntry {
  readonly key: string
  readonly value: Buffer
  /** ISO 8601. */
  readonly expiresAt: string | undefined
}

const headerSchema = z.object({ format: z.literal(FORMAT), version: z.int().positive() })
const lineSchema = z.union([
  z.object({
    key: z.string(),
    base64: z.string(),
    expiresAt: z.iso.datetime().optional(),
    crc32: z.int(),
  }),
  z.object({ keys: z.int() }),
])

/** Yields many lines at a time, because each write to a file or pipe has a cost of its own. */
export async function* encodeExport(entries: AsyncIterable<ExportEntry>): AsyncGenerator<string> {
  let lines = headerLine()
  let keys = 0
  for await (const entry of entries) {
    lines += entryLine(entry)
    keys++
    if (lines.length < CHUNK_LENGTH) continue
    yield lines
    lines = ''
  }
  yield lines + lastLine(keys)
}

export function headerLine(): string {
  return `${asciiJson({ format: FORMAT, version: VERSION })}\n`
}

export function entryLine(entry: ExportEntry): string {
  const { key, value, expiresAt } = entry
  // Only the key can need escapes, and looking for them in the value would double the work.
  const expiry = expiresAt === undefined ? '' : `,"expiresAt":${asciiJson(expiresAt)}`
  return `{"key":${asciiJson(key)},"base64":"${value.toString('base64')}"${expiry},"crc32":${checksum(entry)}}\n`
}

export function lastLine(keys: number): string {
  return `${asciiJson({ keys })}\n`
}

/** Yields only entries that are intact. @throws CommandFailure at the first fault */
export async function* decodeExport(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<ExportEntry> {
  let hasHeader = false
  let hasEnded = false
  let keys = 0
  for await (const text of linesOf(chunks)) {
    if (text.trim() === '') continue
    if (hasEnded) throw invalid('goes on after the end of the export')
    if (!hasHeader) {
      checkHeader(text)
      hasHeader = true
      continue
    }
    const line = parseLine(lineSchema, text)
    if (line === undefined) throw invalid(`is truncated or damaged after ${keys} keys`)
    if ('keys' in line) {
      if (line.keys !== keys) throw invalid(`has ${keys} keys, but ${line.keys} were exported`)
      hasEnded = true
      continue
    }
    const entry = {
      key: line.key,
      value: Buffer.from(line.base64, 'base64'),
      expiresAt: line.expiresAt,
    }
    if (checksum(entry) !== line.crc32) throw invalid(`is damaged after ${keys} keys`)
    keys++
    yield entry
  }
  if (!hasEnded) throw invalid(`is truncated after ${keys} keys`)
}

function checkHeader(text: string): void {
  const header = parseLine(headerSchema, text)
  if (header === undefined) throw invalid('is truncated, or was not written by `hearsay kv export`')
  if (header.version > VERSION) throw invalid('was written by a later version of hearsay')
}

function checksum({ key, value, expiresAt = '' }: ExportEntry): number {
  return crc32(`${key}\n${expiresAt}`, crc32(value))
}

function asciiJson(value: object | string): string {
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(value).replace(/[^ -~]/g, escaped)
}

function parseLine<Line>(schema: z.ZodType<Line>, text: string): Line | undefined {
  try {
    return schema.parse(JSON.parse(text))
  } catch {
    return undefined
  }
}

async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  let rest = ''
  for await (const chunk of chunks) {
    // Windows PowerShell redirects into UTF-16, with a byte order mark.
    decoder ??= new TextDecoder(encodingOf(chunk))
    const lines = decoder.decode(chunk, { stream: true }).split('\n')
    lines[0] = rest + (lines[0] ?? '')
    rest = lines.pop() ?? ''
    if (rest.length > MAX_LINE_LENGTH) throw invalid('has a longer line than any export can have')
    yield* lines
  }
  yield rest
}

function invalid(what: string): CommandFailure {
  return new CommandFailure(exitCodes.failed, 'ERR_KV_EXPORT', `The file ${what}.`)
}
