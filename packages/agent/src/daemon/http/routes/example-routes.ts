import { type KeyValueStore, KvError } from '@hearsay/kv'
import { deleteAbsent, getPacked, type PackedEntry } from '@hearsay/kv/internal'
import { deleteIgnoredHeader } from '../../../contract/ignored-delete.ts'
import { exampleAddQuery, exampleReadQuery } from '../../../contract/kv-schemas.ts'
import { type Route, route } from '../routing/route.ts'
import { Reply, valueReply } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'
import { afterFirstCopy, checkCopied } from './first-copy-gate.ts'
import { checkNotLeaving } from './kv-routes.ts'

const nothing = { description: 'Done. The body is empty', contentType: null }
const empty = new Reply('', { 'cache-control': 'no-store' })
const ignored = new Reply('', { ...empty.headers, [deleteIgnoredHeader]: 'true' })
/**
 * Values are always sent as plain text. The Go example lets its server guess the content type, but
 * a browser could then render a stored value as a web page with the agent's origin.
 */
const textHeaders = { ...empty.headers, 'content-type': 'text/plain; charset=utf-8' }

/**
 * The three routes of the Go example program asim/memberlist, with its status codes and texts. As
 * in that program, reading or deleting a missing key is not an error. Unlike that program, `/add`
 * refuses keys that the store cannot hold, such as the empty key in the native store.
 */
export function exampleRoutes(agent: AgentServices): Route[] {
  const { store } = agent
  return afterFirstCopy(agent, [
    route({
      call: 'GET /add',
      access: 'write',
      summary: 'Write a key, as in the Go example',
      query: exampleAddQuery,
      answer: nothing,
      handle: async ({ client, query: { key = '', val = '' } }) => {
        checkNotLeaving(agent)
        const writing = store.put(key, Buffer.from(val))
        client.tookEffect()
        await writing
        return empty
      },
    }),
    route({
      call: 'GET /get',
      access: 'read',
      summary: 'Read a key, as in the Go example: a missing key gives an empty body',
      query: exampleReadQuery,
      answer: { description: 'The bytes of the value', contentType: 'text/plain' },
      otherAnswers: [{ ...nothing, description: 'No such key, or an empty value' }],
      handle: ({ query: { key = '' } }) => {
        const value = entryOf(store, key)?.value
        return value === undefined || value.length === 0 ? empty : valueReply(value, textHeaders)
      },
    }),
    route({
      call: 'GET /del',
      access: 'write',
      summary: 'Delete a key, as in the Go example',
      query: exampleReadQuery,
      answer: {
        ...nothing,
        headers: {
          'Hearsay-Delete-Ignored':
            'Set if this member lacks the key, and has not recorded the delete',
        },
      },
      handle: async ({ client, query: { key = '' } }) => {
        checkNotLeaving(agent)
        const entry = entryOf(store, key)
        if (!entry) checkCopied(agent)
        if (entry === null) return empty
        const deleting = entry === undefined ? deleteAbsent(store, key) : store.delete(key)
        client.tookEffect()
        return (await deleting) === false ? ignored : empty
      },
    }),
  ])
}

/** Returns the key's entry, undefined if the key is missing, or null if the key is invalid. */
function entryOf(store: KeyValueStore, key: string): PackedEntry | undefined | null {
  try {
    return getPacked(store, key)
  } catch (error) {
    if (error instanceof KvError && error.code === 'ERR_KV_KEY') return null
    throw error
  }
}
