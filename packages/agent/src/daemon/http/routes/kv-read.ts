import { type Change, type KeyValueStore, KvError, type WriteOptions } from '@hearsay/kv'
import { cursorOf, getPacked, withoutCopies } from '@hearsay/kv/internal'
import { bytesJson } from '../../../contract/bytes-json.ts'
import { versionOfTag } from '../../../contract/entity-tag.ts'
import { type KvChangeJson, maxWatchedValueBytes } from '../../../contract/kv-schemas.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import { isoTime } from '../../../output/iso-time.ts'
import { jsonText } from '../../../output/printable.ts'
import type { RouteInput } from '../routing/route.ts'
import { type EventStreams, frame } from '../server/event-streams.ts'
import type { RequestHead } from '../server/exchange.ts'
import { entityTag, hasTag, Reply, type StreamReply, valueReply } from '../server/reply.ts'

type Client = Pick<RequestHead, 'header'>

type NamesKey = { readonly key?: string | undefined }

/**
 * Returns the request's key: the rest of the path, or else `?key=`. The query is an alternative
 * because browsers remove `.` and `..` from a path, even if they are percent-encoded.
 */
export function requestedKey(parameters: NamesKey, query: NamesKey): string {
  return parameters.key || (query.key ?? '')
}

/** The response to a read: the value's bytes as the body, and its metadata as headers. */
export function readAnswer(store: KeyValueStore, key: string, client: Client): Reply {
  const entry = getPacked(store, key)
  checkMatch(client, key, entry?.version)
  if (entry === undefined) throw unknownKey(key)
  const { expiresAt, modifiedAt, origin, value, version } = entry
  const headers: Record<string, string> = {
    etag: entityTag(version),
    'cache-control': 'no-cache',
    'hearsay-modified-at': isoTime(modifiedAt),
    'hearsay-origin': encodeURIComponent(origin.toWellFormed()),
  }
  if (expiresAt !== undefined) headers['hearsay-expires-at'] = new Date(expiresAt).toISOString()
  const isKnown = hasTag(client.header('if-none-match'), version)
  if (isKnown) return new Reply('', headers, 304)
  headers['content-type'] = 'application/octet-stream'
  return valueReply(value, headers)
}

export function unknownKey(key: string): HttpProblem {
  return new HttpProblem('ERR_KV_UNKNOWN_KEY', `There is no key "${key}" on this member.`)
}

/**
 * Translates If-Match and If-None-Match into the store's write options. The store has no option for
 * `*` or a list of versions, so a write must also call `checkMatch`.
 */
export function writeConditions(client: Client): Pick<WriteOptions, 'ifVersion' | 'ifAbsent'> {
  const ifMatch = client.header('if-match')
  const ifNoneMatch = client.header('if-none-match')
  if (ifNoneMatch !== undefined && ifNoneMatch.trim() !== '*') {
    throw new HttpProblem('ERR_HEADER', 'If-None-Match takes * on a write.')
  }
  if (ifMatch !== undefined && ifNoneMatch !== undefined) {
    throw new HttpProblem('ERR_HEADER', 'If-Match and If-None-Match cannot be combined.')
  }
  if (ifNoneMatch !== undefined) return { ifAbsent: true }
  const ifVersion = versionOfTag(ifMatch ?? '')
  return /^[\w-]+$/.test(ifVersion) ? { ifVersion } : {}
}

/** Throws if the request has an If-Match that the key's version does not meet. */
export function checkMatch(client: Client, key: string, version: string | undefined): void {
  const ifMatch = client.header('if-match')
  if (ifMatch !== undefined && !hasTag(ifMatch, version)) throw conditionFailed(key, version)
}

function conditionFailed(key: string, version: string | undefined): KvError {
  const now = version === undefined ? 'there is no such key' : `its version is ${version}`
  const text = `The key "${key}" does not meet the condition on this member: ${now}. Nothing was changed.`
  return new KvError('ERR_KV_CONDITION', text, { key, version })
}

/** Streams the changes of one key or a prefix, from now on or from the client's last id. */
export function watchStream(
  streams: EventStreams,
  store: KeyValueStore,
  what: { readonly key: string } | { readonly prefix: string },
  {
    client,
    query,
  }: Pick<RouteInput<{ readonly since?: string | undefined }, unknown>, 'client' | 'query'>,
): StreamReply {
  return streams.reply((reader) => {
    const gone = new AbortController()
    // Last-Event-ID overrides `?since`, because a browser's EventSource reconnects with the
    // original URL and puts its newer position into that header.
    const since = client.header('last-event-id') ?? query.since
    const from = since === undefined ? {} : { since }
    const watched = withoutCopies(store.watch({ ...what, ...from, signal: gone.signal }))
    reader.openAt(cursorOf(watched))
    const send = async () => {
      try {
        for await (const change of watched) {
          reader.send(frameOf(change))
          // While we wait for the client, the store buffers new changes, up to its own limit.
          await reader.room()
        }
      } catch {
        // The client has disconnected or the store is closed. In both cases the stream ends.
      }
      reader.end()
    }
    void send()
    return () => gone.abort()
  })
}

let latest: { readonly change: Change; readonly frame: Buffer } | undefined

/**
 * Encodes a change as a server-sent event. All watchers receive the same change one after another,
 * so the last result is cached.
 */
function frameOf(change: Change): Buffer {
  if (latest?.change !== change) {
    latest = { change, frame: Buffer.from(frame(change.cursor, jsonText(changeJson(change)))) }
  }
  return latest.frame
}

function changeJson(change: Change): KvChangeJson {
  if (change.type === 'reset') return { type: 'reset', ...(change.last && { last: true }) }
  const { key, version, origin } = change
  if (change.type !== 'put') return { type: change.type, key, version, origin }
  const { value, expiresAt } = change
  return {
    type: 'put',
    key,
    version,
    origin,
    bytes: value.length,
    ...(value.length <= maxWatchedValueBytes && { value: bytesJson(value) }),
    ...(expiresAt !== undefined && { expiresAt: new Date(expiresAt).toISOString() }),
    ...(change.last && { last: true }),
  }
}
