import { type EntryHead, KvError, kvLimits, type WriteOptions, type WriteResult } from '@hearsay/kv'
import { deleteAbsent, getPacked, writeIf } from '@hearsay/kv/internal'
import { ignoredDelete } from '../../../contract/ignored-delete.ts'
import {
  type KvEntryJson,
  type KvListJson,
  type KvWrittenJson,
  kvChangeSchema,
  kvDeleteQuery,
  kvListQuery,
  kvListSchema,
  kvPutQuery,
  kvReadQuery,
  kvWrittenSchema,
} from '../../../contract/kv-schemas.ts'
import { httpLimits } from '../../../contract/limits.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import { type Route, type RouteInput, route } from '../routing/route.ts'
import { free } from '../server/body.ts'
import { EventStreams } from '../server/event-streams.ts'
import { entityTag, jsonReply, type Reply, type StreamReply } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'
import { afterFirstCopy, checkCopied, checkDecidable, isConditional } from './first-copy-gate.ts'
import {
  checkMatch,
  readAnswer,
  requestedKey,
  unknownKey,
  watchStream,
  writeConditions,
} from './kv-read.ts'
import { checkMapWrite } from './map-guard.ts'

const defaultListLimit = 100

const changes = {
  description: 'With `watch`: a stream, each `data` of which is a change',
  json: kvChangeSchema,
  contentType: 'text/event-stream',
}
const resumeHeader = {
  'Last-Event-ID': 'With `watch`: resume after the change that has this id',
}
const ifMatch = { 'If-Match': 'The version that the key must have, or * if it only has to exist' }
const etag = { ETag: 'The version of the key, in quotes' }
const allowIncomplete = {
  'Hearsay-Allow-Incomplete': 'With `true`, the agent answers even if it may still lack keys',
}
const incompleteProblem = {
  503: 'This member has not copied all keys yet, so it cannot tell which ones exist; Retry-After says when to try again',
}
const conditionProblem = {
  412: 'The key does not meet If-Match or If-None-Match; nothing was changed',
}
const writeProblems = {
  ...conditionProblem,
  503: 'Too many writes are under way, this one depends on keys that are still being copied, or its condition cannot be checked because this member is out of touch or another did not answer; nothing was changed, Retry-After says when to try again',
  504: 'Too few members confirmed in time. The key is written, and `holders` lists the members that have it',
  507: 'The store has no room for this value or a newer one, or cannot be written; nothing was changed',
}

const writeAnswer = {
  description: 'Written, and on disk if the agent has a data directory',
  json: kvWrittenSchema,
  headers: etag,
}

export function kvRoutes(agent: AgentServices): Route[] {
  const { store } = agent
  const streams = new EventStreams('changes of keys', {
    maxReaders: httpLimits.watchers,
    warn: (text) => agent.log.warn(text),
  })
  // A watch would otherwise look healthy while it misses changes. Its client can try another agent.
  agent.readiness.contact.onStale = () => streams.endAll()
  return afterFirstCopy(agent, [
    route({
      call: 'GET /v1/kv/{key...}',
      access: 'read',
      summary: 'The value of a key on this member; ETag is its version',
      query: kvReadQuery,
      headers: {
        ...ifMatch,
        'If-None-Match': 'The agent answers 304 if the key still has this version',
        ...resumeHeader,
        ...allowIncomplete,
      },
      answer: {
        description: 'The bytes of the value',
        contentType: 'application/octet-stream',
        headers: {
          ...etag,
          'Hearsay-Origin': 'The member that accepted the write, percent-encoded',
          'Hearsay-Modified-At': 'When the value was written, in ISO 8601',
          'Hearsay-Expires-At': 'When the key expires, in ISO 8601',
          'Hearsay-Incomplete':
            'Set if this member has not copied all keys from the others yet, or is out of touch with them',
        },
      },
      otherAnswers: [
        changes,
        {
          status: 304,
          description: 'The key still has the version in If-None-Match',
          contentType: null,
        },
      ],
      problems: {
        404: 'There is no such key on this member',
        ...conditionProblem,
        ...incompleteProblem,
      },
      handle: (input) => {
        const key = keyOf(input)
        if (!input.query.watch) return readAnswer(store, key, input.client)
        checkMatch(input.client, key, getPacked(store, key)?.version)
        return watchStream(streams, store, { key }, input)
      },
    }),
    route({
      call: 'PUT /v1/kv/{key...}',
      access: 'write',
      summary: 'Write a key. A condition is checked with all members',
      query: kvPutQuery,
      headers: { ...ifMatch, 'If-None-Match': 'With *, the key is written only if it is missing' },
      body: { maxBytes: kvLimits.valueBytes },
      answer: writeAnswer,
      problems: {
        409: "The write would miss or erase a value of one of the application's maps; nothing was changed",
        413: `The value is over ${kvLimits.valueBytes} bytes`,
        ...writeProblems,
      },
      handle: async (input) => {
        const key = keyOf(input)
        const checking = checkMapWrite(agent, key, input.bytes)
        if (checking !== undefined) await checking
        const { ttl: ttlMs, expires } = input.query
        const options = writeOptions(agent, key, input)
        if (ttlMs !== undefined) options.ttlMs = ttlMs
        if (expires !== undefined) options.expiresAt = Date.parse(expires)
        const writing = write(agent, key, input.bytes, options, input.client)
        // The store has copied the value, so we can free the request's buffer.
        free(input.bytes)
        return written(key, await writing)
      },
    }),
    route({
      call: 'DELETE /v1/kv/{key...}',
      access: 'write',
      summary: 'Delete a key. If-Match is checked with all members',
      query: kvDeleteQuery,
      headers: { ...ifMatch, 'If-None-Match': 'With *, an existing key is not deleted' },
      answer: writeAnswer,
      problems: {
        404: 'There was no such key on this member; without a condition, an earlier write that is still on its way is deleted, unless the answer has the header Hearsay-Delete-Ignored',
        ...writeProblems,
      },
      handle: async (input) => {
        const key = keyOf(input)
        const options = writeOptions(agent, key, input)
        if (getPacked(store, key) === undefined && input.client.header('if-match') === undefined) {
          checkCopied(agent)
          if (!isConditional(input.client)) {
            const deleting = deleteAbsent(store, key, options)
            input.client.tookEffect()
            const isRecorded = await deleting.catch((error: unknown) => {
              if (!(error instanceof KvError && error.code === 'ERR_KV_ACKS')) throw error
              const text = `${unknownKey(key).message} The delete is replicating, but too few members confirmed it in time.`
              throw new HttpProblem('ERR_KV_UNKNOWN_KEY', text)
            })
            if (!isRecorded) throw ignoredDelete('ERR_KV_UNKNOWN_KEY', unknownKey(key).message)
          }
          throw unknownKey(key)
        }
        const result = await write(agent, key, undefined, options, input.client)
        if (!result.existed) throw unknownKey(key)
        return written(key, result)
      },
    }),
    route({
      call: 'GET /v1/kv',
      access: 'read',
      summary: 'List the keys on this member in byte order, without their values',
      query: kvListQuery,
      headers: { ...resumeHeader, ...allowIncomplete },
      answer: { description: 'One page of keys', json: kvListSchema },
      otherAnswers: [changes],
      problems: incompleteProblem,
      handle: (input): KvListJson | StreamReply => {
        const { prefix = '', limit = defaultListLimit, after, watch } = input.query
        if (watch) return watchStream(streams, store, { prefix }, input)
        const from = after === undefined ? {} : { after }
        const { entries, next } = store.list({ prefix, limit, ...from })
        return { entries: entries.map(entryJson), ...(next !== undefined && { next }) }
      },
    }),
  ])
}

export function checkNotLeaving({ isLeaving }: AgentServices): void {
  if (!isLeaving) return
  const text = 'This member is leaving and takes no more writes. Nothing was changed.'
  throw new HttpProblem('ERR_CLOSED', text)
}

type KeyInput = RouteInput<{ readonly key?: string | undefined }, unknown>

/**
 * Returns the key that the request names.
 * @throws HttpProblem with status 400 if the key is empty, longer than 512 bytes, or not UTF-8
 */
function keyOf({ parameters, query }: KeyInput): string {
  const key = requestedKey(parameters, query)
  const bytes = Buffer.byteLength(key)
  if (bytes >= 1 && bytes <= kvLimits.keyBytes && key.isWellFormed()) return key
  const got = key.isWellFormed() ? `${bytes} bytes` : 'bytes that are not UTF-8'
  const takes = `1 to ${kvLimits.keyBytes} bytes of UTF-8`
  throw new HttpProblem('ERR_KV_KEY', `The key has ${got}; expected ${takes}.`)
}

type WriteInput = RouteInput<(typeof kvDeleteQuery)['_output'], unknown>

type Options = { -readonly [Name in keyof WriteOptions]: WriteOptions[Name] }

/**
 * Builds the options for a write. They are assigned one by one, because several spreads in one
 * object are slow.
 */
function writeOptions(agent: AgentServices, key: string, input: WriteInput): Options {
  checkNotLeaving(agent)
  if (isConditional(input.client)) checkDecidable(agent, key)
  const { acks, timeout, trace } = input.query
  const options: Options = writeConditions(input.client)
  if (acks !== undefined) {
    options.acks = acks
    // If the client disconnects, we stop waiting for acknowledgements. The write itself stays.
    options.signal = input.client.connectionClosed
  }
  if (timeout !== undefined) options.timeoutMs = timeout
  if (trace) options.trace = trace
  return options
}

/** Writes the key, or deletes it if there is no value. */
function write(
  agent: AgentServices,
  key: string,
  value: Uint8Array | undefined,
  options: Options,
  client: WriteInput['client'],
): Promise<WriteResult> {
  const { store } = agent
  // A conditional write takes effect later, so the connection's next request waits for its answer.
  if (isConditional(client)) {
    return writeIf(store, key, value, options, (version) => {
      // The agent may have been cut off while the write waited for the other members.
      checkDecidable(agent, key)
      checkMatch(client, key, version)
    })
  }
  const writing = value === undefined ? store.delete(key, options) : store.put(key, value, options)
  client.tookEffect()
  return writing
}

function written(key: string, { version, existed, holders }: WriteResult): Reply {
  const body: KvWrittenJson = { key, version, existed, holders: [...holders] }
  return jsonReply(body, 200, { etag: entityTag(version) })
}

function entryJson({ key, version, origin, bytes, modifiedAt, expiresAt }: EntryHead): KvEntryJson {
  return {
    key,
    version,
    origin,
    bytes,
    modifiedAt: new Date(modifiedAt).toISOString(),
    ...(expiresAt !== undefined && { expiresAt: new Date(expiresAt).toISOString() }),
  }
}
