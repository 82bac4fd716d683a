// Reads and writes entries through calls that the agents of every release have.
import { kvLimits } from '@hearsay/kv'
import { type ApiClient, type Call, fitsPath, namePath } from '../client/api-client.ts'
import { keyPath, queryText } from '../commands/kv-key.ts'
import { pages } from '../commands/kv-read.ts'
import { CommandFailure } from '../failure.ts'
import type { KvEntryJson } from '../http/schemas/kv.ts'
import type { ExportEntry } from './export-format.ts'

const MAX_CALLS = 32

/** Yields every key that exists from the start of the export to its end. It is not a snapshot. */
export async function* readEntries(
  client: ApiClient,
  prefix: string | undefined,
): AsyncGenerator<ExportEntry> {
  for await (const page of pages(client, { prefix, limit: undefined, after: undefined })) {
    for await (const heads of batches(page, ({ bytes }) => bytes)) {
      const entries = await Promise.all(heads.map((head) => readEntry(client, head)))
      yield* entries.filter((entry) => entry !== undefined)
    }
  }
}

/** Calls `done` for each entry. One that has expired since the export is not written. */
export async function writeEntries(
  client: ApiClient,
  entries: AsyncIterable<ExportEntry>,
  done: (entry: ExportEntry, isWritten: boolean) => void,
): Promise<void> {
  for await (const batch of batches(entries, ({ value }) => value.length)) {
    const writes = batch.map(async (entry) => done(entry, await writeEntry(client, entry)))
    // After a failure the count is only right once the other writes have ended.
    await Promise.allSettled(writes)
    await Promise.all(writes)
  }
}

/** Groups the items for concurrent calls, with a bound on the memory that their values take. */
async function* batches<Item>(
  items: AsyncIterable<Item> | Iterable<Item>,
  bytesOf: (item: Item) => number,
): AsyncGenerator<Item[]> {
  let batch: Item[] = []
  let bytes = 0
  for await (const item of items) {
    batch.push(item)
    bytes += bytesOf(item)
    if (batch.length < MAX_CALLS && bytes < kvLimits.valueBytes) continue
    yield batch
    batch = []
    bytes = 0
  }
  yield batch
}

async function readEntry(client: ApiClient, head: KvEntryJson): Promise<ExportEntry | undefined> {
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
    const { value, expiresAt } = await exchange(client, { path: pathOf(key, {}) })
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
    exchange(client, { method: 'PUT', path: pathOf(key, query), bytes: value })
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

/** The first release takes a key only in the path. */
function pathOf(key: string, query: Query): string {
  return fitsPath(key) ? `/v1/kv/${namePath(key)}${queryText(query)}` : keyPath(key, query)
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof CommandFailure && error.code === code
}
