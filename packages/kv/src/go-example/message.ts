import { Buffer } from 'node:buffer'

/*
 * The wire format of the Go example, github.com/asim/memberlist:
 *
 *     user message    "d" | JSON: [{"Action": "add" | "del", "Data": {key: value, …}}, …]
 *     state           JSON: {key: value, …}
 *
 * Both are UTF-8. The value of a del is an empty string.
 */
const DATA = 0x64
const ARRAY = 0x5b
const COMMA = Buffer.from(',')

export interface Update {
  readonly action: 'add' | 'del'
  readonly key: string
  readonly value: string
}

/** Whether a user message carries updates of the map, rather than the application's own data. */
export function isGoExampleMessage(bytes: Uint8Array): boolean {
  return bytes[0] === DATA && bytes[1] === ARRAY
}

export function encodeUpdate({ action, key, value }: Update): Buffer {
  return Buffer.from(`d${JSON.stringify([{ Action: action, Data: { [key]: value } }])}`)
}

/** Combines several messages from `encodeUpdate` into one message. */
export function joinUpdates(messages: Iterable<Uint8Array>): Buffer {
  const parts = Array.from(messages).flatMap((each) => [COMMA, each.subarray(2, -1)])
  return Buffer.concat([Buffer.from('d['), ...parts.slice(1), Buffer.from(']')])
}

/**
 * Returns undefined if the message is malformed. Unknown actions are skipped, as in the Go example.
 */
export function decodeUpdates(bytes: Uint8Array): Update[] | undefined {
  const list = parse(Buffer.from(bytes.buffer, bytes.byteOffset + 1, bytes.length - 1))
  if (!Array.isArray(list)) return undefined
  const updates: Update[] = []
  for (const item of list as unknown[]) {
    if (!isObject(item)) return undefined
    const { Action: action, Data: data } = item as { Action?: unknown; Data?: unknown }
    if (typeof action !== 'string' || !isTexts(data)) return undefined
    if (action !== 'add' && action !== 'del') continue
    for (const [key, value] of Object.entries(data)) updates.push({ action, key, value })
  }
  return updates
}

/**
 * Encodes the whole map for a joining member.
 * @param values pairs of a key and its value in UTF-8
 */
export function encodeState(values: Iterable<readonly [string, Uint8Array]>): Buffer {
  const parts: string[] = []
  for (const [key, value] of values) parts.push(`${JSON.stringify(key)}:${textOf(value)}`)
  return Buffer.from(`{${parts.join(',')}}`)
}

export function decodeState(bytes: Uint8Array): [string, string][] | undefined {
  const state = parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
  return isTexts(state) ? Object.entries(state) : undefined
}

export function stateBytes(key: string, value: Uint8Array): number {
  return Buffer.byteLength(JSON.stringify(key)) + Buffer.byteLength(textOf(value)) + 2
}

function textOf(value: Uint8Array): string {
  return JSON.stringify(Buffer.from(value.buffer, value.byteOffset, value.length).toString())
}

/**
 * Deeply nested JSON is safe to parse: V8 does not recurse, and memberlist limits a message's size.
 */
function parse(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString())
  } catch {
    return undefined
  }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function isTexts(value: unknown): value is Record<string, string> {
  return isObject(value) && Object.values(value).every((each) => typeof each === 'string')
}
