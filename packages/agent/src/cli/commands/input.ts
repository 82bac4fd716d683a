import { addAbortSignal, type Readable } from 'node:stream'
import { decodeText, parseJsonInput, readInputFile, TextReader } from '@hearsay/input'
import { limits } from '@hearsay/memberlist'
import { checkJsonIsExact } from '../../configuration/as-typed.ts'
import { CommandFailure, exitCodes, failureOf, reasonOf, usageFailure } from '../../failure.ts'
import type { ProcessIo } from '../../output/streams.ts'

/**
 * Returns the message from the operand. It reads stdin instead if the operand is `-`, or if the
 * operand is missing and something is piped in. A script whose variable is unset has no operand and
 * an empty stdin, so an empty message must be explicit.
 */
export async function readMessage(
  operand: string | undefined,
  { stdin }: ProcessIo,
  missing = 'There is no message. Give one as the last argument, or - for stdin.',
  maxBytes?: number,
): Promise<Uint8Array> {
  if (operand !== undefined && operand !== '-') return new TextEncoder().encode(operand)
  if (operand === undefined && stdin.isTTY === true) throw usageFailure(missing)
  const bytes = await readAll(stdin, maxBytes)
  if (operand === '-' || bytes.length > 0) return bytes
  throw usageFailure(
    missing,
    'If it comes from a variable, check that the variable is set. For an empty one, give "".',
  )
}

export async function readAll(
  stdin: ProcessIo['stdin'],
  maxBytes: number = limits.userMessageBytes,
): Promise<Uint8Array> {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of stdin) {
    const bytes = Buffer.from(chunk as Uint8Array)
    length += bytes.length
    if (length > maxBytes) throw tooLarge('stdin', maxBytes)
    chunks.push(bytes)
  }
  return Buffer.concat(chunks)
}

export async function readText(stdin: ProcessIo['stdin'], maxBytes: number): Promise<string> {
  return decodeText(await readAll(stdin, maxBytes), 'stdin')
}

/**
 * Reads the file given with `--file`.
 * @throws CommandFailure if the file cannot be read or is larger than `maxBytes`
 */
export function readFileBytes(path: string, maxBytes: number): Uint8Array {
  try {
    return readInputFile(path, maxBytes)
  } catch (error) {
    if (failureOf(error).code === 'ERR_TOO_LARGE') throw tooLarge(path, maxBytes)
    throw usageFailure(
      `--file got ${path}, which cannot be read: ${reasonOf((error as Error).cause)}.`,
    )
  }
}

function tooLarge(source: string, maxBytes: number): CommandFailure {
  const text = `${source} has more than ${maxBytes} bytes, which is the limit. Nothing was sent.`
  return new CommandFailure(exitCodes.failed, 'ERR_TOO_LARGE', text, 'Send it in parts.')
}

/**
 * Parses a message that the user typed: JSON, or plain text without quotes. Text that begins like
 * JSON must be valid JSON. Otherwise a missing bracket would silently turn an object into a string.
 * @throws CommandFailure with exit code 2
 */
export function readJson(text: string, isText: boolean, where = ''): unknown {
  if (isText) return text
  const source = where || 'The data'
  let data: unknown
  try {
    data = parseJsonInput(text, source)
  } catch (error) {
    if (!/^\s*["{[]/.test(text)) return text
    throw usageFailure(reasonOf(error), 'Correct it, or give --text to send it as plain text.')
  }
  checkJsonIsExact(text, source)
  return data
}

/**
 * How much of an unfinished line is buffered, so that input without line breaks cannot exhaust the
 * memory.
 */
const maxLineBytes = 1_048_576

/**
 * Yields the lines of stdin in batches, as soon as they arrive.
 * @throws CommandFailure
 */
export async function* readLines(stdin: Readable, signal: AbortSignal): AsyncGenerator<string[]> {
  let rest = ''
  const reader = new TextReader('stdin')
  for await (const chunk of addAbortSignal(signal, stdin)) {
    const lines = (rest + reader.read(Buffer.from(chunk as Uint8Array))).split(/\r?\n/)
    rest = lines.pop() ?? ''
    if (rest.length > maxLineBytes) {
      const text = `A line of stdin has more than ${maxLineBytes} bytes, which is the limit.`
      throw new CommandFailure(exitCodes.failed, 'ERR_TOO_LARGE', text, 'Send it in parts.')
    }
    if (lines.length > 0) yield lines
  }
  rest += reader.read(new Uint8Array(0), true)
  if (rest !== '') yield [rest]
}
