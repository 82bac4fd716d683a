import { toggle } from '../../configuration/flag.ts'
import { keyId, readKey } from '../../configuration/key.ts'
import { type KeysJson, keysSchema } from '../../contract/schemas.ts'
import { CommandFailure } from '../../failure.ts'
import type { Output } from '../../output/output.ts'
import type { ProcessIo } from '../../output/streams.ts'
import type { Cell } from '../../output/table.ts'
import type { ApiClient } from '../client/api-client.ts'
import { clientCommand } from './command.ts'
import { confirm } from './confirmation.ts'
import { readText } from './input.ts'

const rotation =
  'To rotate a key: add the new one to all members, use it on all, then remove the old one from all. If `use` or `remove` would cut off a member, the command warns, and at a terminal it asks first.'

type KeyChange = 'use' | 'remove'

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
  verb: 'add' | KeyChange,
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
      const { cutOff, down } = verb === 'add' ? {} : await warningsOf(client, verb, key)
      if (down !== undefined) output.narrate(down)
      if (cutOff !== undefined) {
        output.narrate(cutOff)
        await confirm(io, output, operands[0] === '-')
      }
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

/** The time that the agent may need to collect the other members' reports. */
const reportsMs = 1_000

interface Warnings {
  /** Names the running members that the change would cut off from this agent. */
  readonly cutOff?: string | undefined
  /** Names the members that are down, and may come back with only the removed key. */
  readonly down?: string | undefined
}

async function warningsOf(client: ApiClient, change: KeyChange, key: string): Promise<Warnings> {
  const isId = /^[0-9a-f]{16}$/.test(key)
  const id = isId ? key : idOf(key)
  if (id === undefined) return {}
  const answer = await client
    .call({ path: '/v1/keys?members', takesMs: reportsMs }, keysSchema.loose())
    .catch((error: unknown) => {
      // Agents up to 0.12 refuse `?members`.
      if (error instanceof CommandFailure && error.code === 'ERR_QUERY') return undefined
      throw error
    })
  // Using the primary key again changes nothing, and the agent refuses to remove it.
  if (answer === undefined || answer.keys[0]?.id === id) return {}
  // The agent refuses a key that it does not have, unless `use` is given the key itself, or the id
  // of the key that the agent was started with.
  const isAdded = change === 'use' && (!isId || answer.unused === id)
  if (!isAdded && !answer.keys.some((each) => each.id === id)) return {}
  const down = change === 'remove' ? downWarning(answer) : undefined
  return { cutOff: cutOffWarning(answer, change, id), down }
}

function downWarning({ down = [], keys }: KeysJson): string | undefined {
  if (down.length === 0) return undefined
  return `Warning: ${down.join(', ')} ${down.length === 1 ? 'is' : 'are'} down. An agent that has missed the rotation comes back with its saved keys, and cannot rejoin until you run \`hearsay keys use\` on it with the key ${keys[0].id}.`
}

function cutOffWarning(answer: KeysJson, change: KeyChange, id: string): string | undefined {
  const names = (answer.members ?? [])
    .filter(({ ids }) => (change === 'use' ? !ids.includes(id) : ids[0] === id))
    .map(({ name }) => name)
  if (names.length === 0) return undefined
  const [who, isOne] = [names.join(', '), names.length === 1]
  return change === 'use'
    ? `Warning: this cuts the agent off from ${who}, which ${isOne ? 'lacks' : 'lack'} the key ${id}. In a rotation, first add the key to all members.`
    : `Warning: this cuts the agent off from ${who}, which still ${isOne ? 'encrypts' : 'encrypt'} with the key ${id}. In a rotation, first use the new key on all members.`
}

/** Returns undefined for an invalid key, because the agent explains what is wrong with it. */
function idOf(key: string): string | undefined {
  try {
    return keyId(readKey(key))
  } catch {
    return undefined
  }
}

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
