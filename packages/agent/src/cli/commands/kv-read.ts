import { ageText } from '@hearsay/input/duration'
import { byteSizeText } from '../../configuration/byte-size.ts'
import { single, toggle, wholeNumber } from '../../configuration/flag.ts'
import type { KvChangeJson, KvEntryJson } from '../../contract/kv-schemas.ts'
import { usageFailure } from '../../failure.ts'
import type { Hue, Paint } from '../../output/color.ts'
import { printable } from '../../output/printable.ts'
import type { Cell } from '../../output/table.ts'
import { follow, reconnectFlag } from '../client/follower.ts'
import { allowIncomplete, keyPath, queryText } from '../client/kv-key.ts'
import { pages } from '../client/kv-pages.ts'
import { clientCommand } from './command.ts'

const listFlags = {
  prefix: single('TEXT', 'only keys with this prefix', (text) => text),
  limit: single('N', 'the maximum number of rows', wholeNumber(1, 1_000_000_000), {
    defaultText: 'all',
  }),
  after: single('KEY', 'only keys that come after this one', (text) => text),
  allowIncomplete,
}

export const kvList = clientCommand({
  operands: [{ form: '[prefix]', meaning: 'the same as --prefix' }],
  flags: listFlags,
  examples: [
    ['hearsay kv list', 'all keys on the agent at 127.0.0.1:4001'],
    [
      'hearsay kv list config/ --limit 20 -o ndjson',
      'the first 20 keys under config/, one JSON object per line',
    ],
  ],
  run: async ({ client, operands, output, resolved, values }) => {
    if (operands.length > 0 && resolved.origins.prefix.source === 'flag') {
      throw usageFailure('A prefix and --prefix are both given; use one of them.')
    }
    const [prefix = values.prefix] = operands
    const entries: KvEntryJson[] = []
    for await (const page of pages(client, { ...values, prefix })) {
      // NDJSON is printed page by page. The other formats need all entries first, for example to
      // size a table's columns.
      if (output.format === 'ndjson') for (const entry of page) output.json(entry)
      else entries.push(...page)
    }
    if (output.format !== 'ndjson') output.list(entries, headings, cells)
  },
})

const headings = ['KEY', 'SIZE', 'VERSION', 'FROM', 'WRITTEN', 'EXPIRES']

function cells({ key, bytes, version, origin, modifiedAt, expiresAt }: KvEntryJson): Cell[] {
  const now = Date.now()
  return [
    key,
    byteSizeText(bytes),
    version,
    origin,
    `${ageText(now - Date.parse(modifiedAt))} ago`,
    expiresAt === undefined ? '' : `in ${ageText(Date.parse(expiresAt) - now)}`,
  ]
}

const watchFlags = {
  prefix: single('TEXT', 'watch all keys with this prefix', (text) => text),
  replay: toggle('start with the current keys and values'),
  since: single(
    'ID',
    'resume after the change with this id, from an earlier watch',
    (text) => text,
  ),
  count: single('N', 'exit after this many changes', wholeNumber(1, 1_000_000_000)),
  reconnect: reconnectFlag,
  allowIncomplete,
}

export const kvWatch = clientCommand({
  description:
    'If the connection breaks, the command reconnects and continues where it was. `reset` means that changes were missed or that you asked for everything: the whole state follows as puts, and the last of them is marked.',
  operands: [
    { form: '[key]', meaning: 'the key; omit it to watch all keys, or those under --prefix' },
  ],
  flags: watchFlags,
  examples: [
    ['hearsay kv watch', 'print all new changes'],
    [
      'hearsay kv watch --prefix config/ --replay -o ndjson',
      'the current keys, then their changes',
    ],
  ],
  streams: () => true,
  run: async ({ client, operands: [key], output, io: { interrupted }, values }) => {
    const { count, prefix, reconnect, replay, since } = values
    if (key !== undefined && prefix !== undefined) {
      throw usageFailure('A key and --prefix are both given; use one of them.')
    }
    const query = { prefix, watch: '' }
    const path = key === undefined ? `/v1/kv${queryText(query)}` : keyPath(key, query)
    // If the connection breaks before the first id arrives, id 0 replays all keys and loses none.
    const followed = { path, lastId: since ?? (replay ? '0' : undefined), idAfterwards: '0' }
    let shown = 0
    for await (const { data, id } of follow(client, followed, reconnect, interrupted)) {
      const change = JSON.parse(data) as KvChangeJson
      if (output.format === 'table') output.line(changeLine(change, new Date(), output.paint))
      else output.json({ id, ...change })
      if (++shown === count) return
    }
  },
})

const hues: Readonly<Record<KvChangeJson['type'], Hue>> = {
  put: 'green',
  delete: 'red',
  expire: 'yellow',
  reset: 'cyan',
}

function changeLine(change: KvChangeJson, now: Date, paint: Paint): string {
  const clock = paint('dim', now.toISOString().slice(11, 23))
  const head = `${clock}  ${paint(hues[change.type], change.type.padEnd(6))}`
  if (change.type === 'reset') {
    return `${head}  ${change.last ? 'there are no keys' : 'the current keys follow'}`
  }
  const { key, origin } = change
  const value = change.type === 'put' ? `: ${valueText(change)}` : ''
  const end = change.type === 'put' && change.last ? paint('dim', '  (end of the state)') : ''
  return `${head}  ${printable(`${key}  from ${origin}${value}`)}${end}`
}

function valueText({ bytes, value }: Extract<KvChangeJson, { type: 'put' }>): string {
  if (value === undefined || !('text' in value)) return byteSizeText(bytes)
  return value.text.length > 120 ? `${value.text.slice(0, 120)}…` : value.text
}
