// Reads and writes entries in batches. Large values take a call each, and so do all keys of an agent
// of 0.6 or earlier, through calls that every release has.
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
import { httpLimits } from '../../contract/limits.ts'
import { CommandFailure, exitCodes } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { type ApiClient, type Call, fitsPath, namePath } from '../client/api-client.ts'
import { keyPath, queryText } from '../client/kv-key.ts'
import { pages } from '../client/kv-pages.ts'

const MAX_CALLS = 32
/** nginx refuses a larger body by default. */
const PROXY_BODY_BYTES = 1_048_576

// Later agents may add fields.
const importedSchema = z.object({
  ...kvImportedSchema.shape,
  failure: z.object(kvImportedSchema.shape.failure.unwrap().shape).optional(),
})

type Listed = Pick<KvEntryJson, 'key' | 'bytes' | 'expiresAt'>

/** What an agent says about keys that it may lack. */
export type Caveats = Pick<KvPageEndJson, 'incomplete' | 'remedy' | 'copyOf'>

export interface ImportTotals {
  keys: number
  bytes: number
  /** Entries that have expired since the export, and are not written. */
  expired: number
}

/**
 * Yields every key that exists from the start of the export to its end. It is not a snapshot.
 * @param check is called before each page, and may throw
 */
export async function* readEntries(
  client: ApiClient,
  prefix: string | undefined,
  check: (caveats: Caveats) => void,
): AsyncGenerator<ExportPart> {
  // Agents of 0.7 and earlier say it only by a header.
  let byHeader: string | false = false
  client.onIncomplete = () => {
    byHeader = 'it has not caught up with the other members'
  }
  const takesMs = httpLimits.exportWaitMs
  let after: string | undefined
  try {
    do {
      const path = `/v1/export${queryText({ prefix, after })}`
      const page = await client.read(await client.open({ path, keepAlive: true, takesMs }))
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

/** Writes the entries of these lines. Counts also those that succeed beside one that fails. */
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
    // Only the last line can make a group too large. The others are within `batchBytes`.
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
    // After a failure the count is only right once the other writes have ended.
    await Promise.allSettled(writes)
    await Promise.all(writes)
  }
}

/** Groups the items that are sent together, with a bound on their number and their memory. */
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
    // A pipe is the only way to restore what is left of a damaged backup.
    yield group
    throw error
  }
  yield group
}

/** Asks with no entries, because an older agent may cut off a large body that it has no use for. */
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
    // The first release also finds no route for a path with a line break.
    if (!fitsPath(key) || /[\n\r\u2028\u2029]/.test(key)) {
      const { value } = await exchange(client, { path: `/get${queryText({ key })}` })
      // This call answers with no bytes if the key has been deleted.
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
    // Only the wire of the Go example has an empty key, and only its call accepts one.
    if (key === '') await exchange(client, { path: `/add${queryText({ val: value.toString() })}` })
    else await put({ expires: expiresAt })
  } catch (error) {
    // The agents of earlier releases take a time to live, but no expiry time.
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
 * A proxy may tidy a path, so that `a//b` becomes another key. Such keys go in the query, except
 * to the first release, which takes a key only in the path.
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
