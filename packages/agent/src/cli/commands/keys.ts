import { toggle } from '../../configuration/flag.ts'
import { type KeysJson, keysSchema } from '../../contract/schemas.ts'
import type { Output } from '../../output/output.ts'
import type { ProcessIo } from '../../output/streams.ts'
import type { Cell } from '../../output/table.ts'
import { clientCommand } from './command.ts'
import { readText } from './input.ts'

const rotation =
  'To rotate a key: add the new one to all members, use it on all, then remove the old one from all.'

const keyOperand = {
  form: '<key>',
  meaning: 'the key in base64 or hex, the id of an existing key, or - for stdin',
}

export const keysList = clientCommand({
  changes: 'HEARSAY_KEY',
  flags: {
    reveal: toggle('show the keys themselves; this works only if the agent requires a token'),
  },
  examples: [
    ['hearsay keys list', 'list the key ids, and show which key encrypts'],
    ['hearsay keys list --http 127.0.0.1:4002 -o json', "list another agent's keys as JSON"],
  ],
  run: async ({ client, output, values }) => {
    const path = values.reveal ? '/v1/keys?reveal' : '/v1/keys'
    show(output, await client.call({ path }, keysSchema.loose()))
  },
})

function changing(
  verb: string,
  how: { readonly method: 'POST' | 'DELETE'; readonly primary?: true },
  secondExample: readonly [string, string],
) {
  return clientCommand({
    description: rotation,
    changes: 'HEARSAY_KEY',
    operands: [keyOperand],
    examples: [
      [`hearsay keys ${verb} 4iEFn5+e60cyVDh8Nev1UA==`, 'on the agent at 127.0.0.1:4001'],
      secondExample,
    ],
    run: async ({ client, operands, output, io }) => {
      const { method, primary } = how
      const key = await readOperand(operands[0], io)
      const json = primary === undefined ? { key } : { key, primary }
      show(output, await client.call({ method, path: '/v1/keys', json }, keysSchema.loose()))
    },
  })
}

export const keysAdd = changing('add', { method: 'POST' }, [
  'hearsay keygen | hearsay keys add -',
  'add a new key without exposing it to `ps`',
])

export const keysUse = changing('use', { method: 'POST', primary: true }, [
  'hearsay keys use 46b8d8fae57da201',
  'an existing key, by its id',
])

export const keysRemove = changing('remove', { method: 'DELETE' }, [
  'hearsay keys remove 46b8d8fae57da201',
  'remove a key by its id',
])

async function readOperand(operand = '', io: ProcessIo): Promise<string> {
  if (operand !== '-') return operand
  return (await readText(io.stdin, 4_096)).trim()
}

function show(output: Output, answer: KeysJson): void {
  const cells = ({ id, bytes, primary, key }: KeysJson['keys'][number]): Cell[] => [
    id,
    `AES-${bytes * 8}`,
    primary ? { text: 'encrypts', hue: 'green' } : 'decrypts',
    key ?? '',
  ]
  if (answer.warning !== undefined) output.narrate(answer.warning)
  if (output.format !== 'table') output.answer(answer, [])
  else if (answer.keys.length === 0) output.line('This agent does not encrypt: it has no keys.')
  else output.table(['ID', 'CIPHER', 'USE', 'KEY'], answer.keys.map(cells))
}
