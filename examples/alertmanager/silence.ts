// Encodes and decodes silences in the format that Alertmanagers gossip.
import { randomUUID } from 'node:crypto'
import { field, message, read, readAll, varint } from './protobuf.ts'

export interface Silence {
  readonly id: string
  /** Labels that an alert must have to be muted. */
  readonly matchers: readonly string[]
  readonly endsAt: Date
  /** In milliseconds, with a fraction. Of two versions of a silence, the later one counts. */
  readonly updatedAt: number
  readonly createdBy: string
  readonly comment: string
}

/** How long Alertmanager keeps a silence after it has ended. */
const RETENTION_MS = 120 * 3_600_000
/** The maximum size of a gossiped message, both in Alertmanager and here. */
export const MAX_BYTES = 700
const KEY = 'sil'
const OPERATORS = ['=', '=~', '!=', '!~']

/**
 * Creates a silence for alerts with this label. Alertmanager does not validate gossiped silences,
 * and one invalid silence can disable all others. So we create only the simplest kind.
 * @throws Error if the silence would be invalid
 */
export function newSilence(label: string, forMs: number, comment: string): Buffer {
  const [name, value] = readLabel(label)
  if (!(forMs > 0)) throw new Error('A silence has to end after it begins.')
  const now = Date.now()
  const silence = message(
    field(1, randomUUID()),
    field(2, message(field(2, name), field(3, value))),
    field(3, time(now)),
    field(4, time(now + forMs)),
    field(5, time(now)),
    field(8, 'hearsay'),
    field(9, comment),
  )
  const kept = message(field(1, silence), field(2, time(now + forMs + RETENTION_MS)))
  const part = message(field(1, KEY), field(2, Buffer.concat([varint(kept.length), kept])))
  if (part.length <= MAX_BYTES) return part
  throw new Error(`The silence has ${part.length} bytes, and ${MAX_BYTES} are allowed. Shorten it.`)
}

/** Reads job=backup or job="backup". Other matchers would be taken literally, and mute nothing. */
function readLabel(label: string): [name: string, value: string] {
  const [, name = '', text = ''] = /^\s*([a-zA-Z_]\w*)\s*=\s*(.*?)\s*$/.exec(label) ?? []
  if (/^"([^"\\\p{Cc}]|\\["\\n])+"$/u.test(text)) return [name, JSON.parse(text)]
  if (/^(?!~)[^"'\\,={}]+$/.test(text)) return [name, text]
  throw new Error(`Cannot mute ${label}: give one label with one value, such as job="backup".`)
}

/** The silences in a message. Other messages, such as those about notifications, have none. */
export function silencesIn(part: Uint8Array): Silence[] {
  const fields = read(part)
  // An Alertmanager without silences leaves the second field out.
  if (String(fields.get(1)?.[0]) !== KEY || !fields.has(2)) return []
  return [...readAll(fields.get(2)?.[0] as Buffer)].map((kept) => {
    const silence = read(read(kept).get(1)?.[0] as Buffer)
    const text = (number: number): string => String(silence.get(number)?.[0] ?? '')
    return {
      id: text(1),
      matchers: (silence.get(2) ?? []).map((matcher) => matcherText(matcher as Buffer)),
      endsAt: new Date(readTime(silence.get(4)?.[0] as Buffer)),
      updatedAt: readTime(silence.get(5)?.[0] as Buffer),
      createdBy: text(8),
      comment: text(9),
    }
  })
}

/** The silences in the whole state that members exchange when one joins. */
export function silencesInState(state: Uint8Array): Silence[] {
  return (read(state).get(1) ?? []).flatMap((part) => silencesIn(part as Buffer))
}

function matcherText(matcher: Buffer): string {
  const fields = read(matcher)
  const value = JSON.stringify(String(fields.get(3)?.[0] ?? ''))
  return `${fields.get(2)?.[0]}${OPERATORS[Number(fields.get(1)?.[0] ?? 0)]}${value}`
}

function time(ms: number): Buffer {
  return message(field(1, Math.floor(ms / 1_000)), field(2, Math.floor(ms % 1_000) * 1_000_000))
}

function readTime(bytes: Buffer): number {
  const fields = read(bytes)
  return Number(fields.get(1)?.[0] ?? 0) * 1_000 + Number(fields.get(2)?.[0] ?? 0) / 1_000_000
}
