// Moves entries between an agent and an export file, in batches. A large value is sent in an HTTP
// request of its own, on a route that every release has. Agents of 0.6 and earlier have no batch
// routes, so all their keys are sent that way.
import { kvLimits } from '@hearsay/kv'
import { z } from 'zod'
import {
  decodeEntry,
  type ExportEntry,
  type ExportPart,
  partOf,
} from '../../contract/export-format.ts'
import {
  type KvEntryJson,
  type KvPageEndJson,
  kvImportedSchema,
  kvPageEndSchema,
} from '../../contract/kv-schemas.ts'
import { largePagesHeader } from '../../contract/large-pages-header.ts'
import { httpLimits } from '../../contract/limits.ts'
import { CommandFailure, exitCodes } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { type ApiClient, type Call, fitsPath, namePath } from '../client/api-client.ts'
import { keyPath, queryText } from '../client/kv-key.ts'
import { pages } from '../client/kv-pages.ts'

const MAX_CALLS = 32
/** The largest request body that nginx accepts by default. */
const PROXY_BODY_BYTES = 1_048_576

// The schema allows unknown fields, because agents of later releases may add some.
const importedSchema = z.object({
  ...kvImportedSchema.shape,
  failure: z.object(kvImportedSchema.shape.failure.unwrap().shape).optional(),
})

type Listed = Pick<KvEntryJson, 'key' | 'bytes' | 'expiresAt'>

/** The fields in which an agent reports that it may be missing keys. */
export type Caveats = Pick<KvPageEndJson, 'incomplete' | 'remedy' | 'copyOf'>

export interface ImportTotals {
  keys: number
  bytes: number
  /** The number of entries that were skipped because they have expired since the export. */
  expired: number
}

/**
 * Yields every key that exists from the start of the export to its end. The result is not a
 * snapshot.
 * @param check is called before each page is yielded, and may throw to stop the export
 */
export async function* readEntries(
  client: ApiClient,
  prefix: string | undefined,
  check: (caveats: Caveats) => void,
): AsyncGenerator<ExportPart> {
  // Agents of 0.6 and 0.7 use only a response header to warn that they may lack keys. Older agents
  // do not warn at all.
  let byHeader: string | false = false
  client.onIncomplete = () => {
    byHeader = 'it has not caught up with the other members'
  }
  const takesMs = httpLimits.exportWaitMs
  const headers = { [largePagesHeader]: 'true' }
  let after: string | undefined
  try {
    do {
      const path = `/v1/export${queryText({ prefix, after })}`
      const page = await client.read(await client.open({ path, headers, keepAlive: true, takesMs }))
      const endAt = page.lastIndexOf('\n', -2) + 1
      const end = client.parse(page.subarray(endAt), kvPageEndSchema)
      const { keys, bytes, large, next } = end
      check({ incomplete: byHeader, ...end })
      yield { lines: page.subarray(0, endAt), keys, bytes }
      if (large !== undefined) yield* readEach(client, [large])
      after = next
    } while (after !== undefined)
  } catch (error) {
    if (!hasCode(error, 'ERR_NOT_FOUND')) throw error
    for await (const page of pages(client, { prefix, limit: undefined, after })) {
      check({ incomplete: byHeader })
      yield* readEach(client, page)
    }
  }
}

async function* readEach(client: ApiClient, page: readonly Listed[]): AsyncGenerator<ExportPart> {
  for await (const heads of groups([page], MAX_CALLS, kvLimits.valueBytes, ({ bytes }) => bytes)) {
    const entries = await Promise.all(heads.map((head) => readEntry(client, head)))
    yield partOf(entries.filter((entry) => entry !== undefined))
  }
}

/**
 * Writes the entries on these export lines to the agent. If one write fails, `totals` still counts
 * the concurrent writes that succeeded.
 */
export async function writeEntries(
  client: ApiClient,
  parts: AsyncIterable<string[]>,
  totals: ImportTotals,
): Promise<void> {
  const { batchKeys, batchBytes } = httpLimits
  const takesBatches = await hasImportRoute(client)
  const [maxLines, maxBytes] = takesBatches
    ? [batchKeys, batchBytes]
    : [MAX_CALLS, kvLimits.valueBytes]
  for await (const lines of groups(parts, maxLines, maxBytes, (line) => Buffer.byteLength(line))) {
    // A proxy may reject a body above `PROXY_BODY_BYTES`. If the batch is that large, send its last
    // line separately. The other lines always fit: together they are smaller than `batchBytes`,
    // which is well below the proxy's limit.
    const bodyBytes = lines.reduce(
      (sum, line) => sum + Buffer.byteLength(line) + 1,
      bodyOf([]).length,
    )
    const singlesAt = bodyBytes <= PROXY_BODY_BYTES ? lines.length : -1
    const singles = lines.splice(takesBatches ? singlesAt : 0)
    await writeBatch(client, lines, totals)
    const writes = singles.map(async (line) => {
      const entry = decodeEntry(line)
      if (await writeEntry(client, entry)) {
        totals.keys++
        totals.bytes += entry.value.length
      } else totals.expired++
    })
    // Wait for all writes before throwing a failure, so that `totals` is correct.
    await Promise.allSettled(writes)
    await Promise.all(writes)
  }
}

/**
 * Splits the items into groups that are sent together. A group ends as soon as it reaches
 * `maxItems` or `maxBytes`.
 */
async function* groups<Item>(
  parts: AsyncIterable<readonly Item[]> | Iterable<readonly Item[]>,
  maxItems: number,
  maxBytes: number,
  bytesOf: (item: Item) => number,
): AsyncGenerator<Item[]> {
  let group: Item[] = []
  let bytes = 0
  try {
    for await (const items of parts) {
      for (const item of items) {
        bytes += bytesOf(item)
        if (group.push(item) < maxItems && bytes < maxBytes) continue
        yield group
        group = []
        bytes = 0
      }
    }
  } catch (error) {
    // Yield the items that were read before the error, so that a user can restore the intact part
    // of a damaged backup. That works only for piped input, because a regular file is validated
    // completely before the import starts.
    yield group
    throw error
  }
  yield group
}

/**
 * Checks whether the agent has the batch import route. The request contains no entries, because an
 * older agent may close the connection on a large body for an unknown route.
 */
async function hasImportRoute(client: ApiClient): Promise<boolean> {
  try {
    await client.call({ method: 'POST', path: '/v1/import', json: { entries: [] } }, importedSchema)
    return true
  } catch (error) {
    if (hasCode(error, 'ERR_NOT_FOUND')) return false
    throw error
  }
}

function bodyOf(lines: readonly string[]): Buffer {
  return Buffer.from(`{"entries":[${lines.join()}]}`)
}

async function writeBatch(client: ApiClient, lines: string[], totals: ImportTotals): Promise<void> {
  if (lines.length === 0) return
  const call: Call = {
    method: 'POST',
    path: '/v1/import',
    bytes: bodyOf(lines),
    headers: { 'content-type': 'application/json' },
    keepAlive: true,
  }
  const { keys, bytes, expired, failure } = await client.call(call, importedSchema)
  totals.keys += keys
  totals.bytes += bytes
  totals.expired += expired
  if (failure === undefined) return
  const { code, detail, hint } = failure
  throw new CommandFailure(exitCodes.failed, code, printable(detail), printable(hint))
}

async function readEntry(client: ApiClient, head: Listed): Promise<ExportEntry | undefined> {
  const { key } = head
  try {
    // Some keys cannot be sent in a URL path, so they are read with `/get?key=`. The same goes for
    // keys with a line break, because the router of hearsay's first release matches no path that
    // contains one.
    if (!fitsPath(key) || /[\n\r\u2028\u2029]/.test(key)) {
      const { value } = await exchange(client, { path: `/get${queryText({ key })}` })
      // `/get` returns an empty body if the key has been deleted since it was listed.
      return value.length === 0 && head.bytes > 0
        ? undefined
        : { key, value, expiresAt: head.expiresAt }
    }
    const { value, expiresAt } = await exchangeKey(client, key, {})
    return { key, value, expiresAt }
  } catch (error) {
    if (hasCode(error, 'ERR_KV_UNKNOWN_KEY')) return undefined
    throw error
  }
}

async function writeEntry(
  client: ApiClient,
  { key, value, expiresAt }: ExportEntry,
): Promise<boolean> {
  const ttl = expiresAt === undefined ? undefined : Date.parse(expiresAt) - Date.now()
  if (ttl !== undefined && ttl <= 0) return false
  const put = (query: Query): Promise<unknown> =>
    exchangeKey(client, key, query, { method: 'PUT', bytes: value })
  try {
    // The empty key is valid only with `--kv go-example`. `PUT /v1/kv` rejects it, so it is written
    // with `/add`.
    if (key === '') await exchange(client, { path: `/add${queryText({ val: value.toString() })}` })
    else await put({ expires: expiresAt })
  } catch (error) {
    // Agents of 0.1 reject the `expires` parameter, so retry with a time to live.
    if (ttl === undefined || !hasCode(error, 'ERR_QUERY')) throw error
    await put({ ttl: `${ttl}ms` })
  }
  return true
}

async function exchange(client: ApiClient, call: Call): Promise<Omit<ExportEntry, 'key'>> {
  const incoming = await client.open({ ...call, keepAlive: true })
  const expiresAt = incoming.headers['hearsay-expires-at']?.toString()
  return { value: await client.read(incoming), expiresAt }
}

type Query = Parameters<typeof queryText>[0]

/**
 * Sends a request for one key. A proxy may normalize the path, which would turn a key such as
 * `a//b` into another key. Such keys are therefore sent in the query string. If the agent rejects
 * that form, as hearsay's first release does, the key is sent in the path after all.
 */
async function exchangeKey(
  client: ApiClient,
  key: string,
  query: Query,
  call: Omit<Call, 'path'> = {},
): Promise<Omit<ExportEntry, 'key'>> {
  if (!key.split('/').every(fitsPath) || /[\p{Cc}\\%]/u.test(key)) {
    try {
      return await exchange(client, { ...call, path: keyPath(key, query) })
    } catch (error) {
      const codes = ['ERR_NOT_FOUND', 'ERR_QUERY', 'ERR_KV_KEY']
      if (!fitsPath(key) || !codes.some((code) => hasCode(error, code))) throw error
    }
  }
  return await exchange(client, { ...call, path: `/v1/kv/${namePath(key)}${queryText(query)}` })
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof CommandFailure && error.code === code
}
