// Reads and writes entries in batches. Large values take a call each, and so do all keys of an agent
// of 0.6 or earlier, through calls that every release has.
import { kvLimits } from '@hearsay/kv'
import { z } from 'zod'
import { type ApiClient, type Call, fitsPath, namePath } from '../client/api-client.ts'
import { keyPath, queryText } from '../commands/kv-key.ts'
import { pages } from '../commands/kv-read.ts'
import { CommandFailure, exitCodes } from '../failure.ts'
import { httpLimits } from '../http/limits.ts'
import { kvExportSchema, kvImportedSchema } from '../http/schemas/kv.ts'
import { printable } from '../output/printable.ts'
import type { ExportEntry } from './export-format.ts'

const MAX_CALLS = 32

// Later agents may add fields.
const listedSchema = z.object(kvExportSchema.shape.entries.element.shape)
const pageSchema = z.object({ ...kvExportSchema.shape, entries: z.array(listedSchema) })
const importedSchema = z.object({
  failures: z.array(z.object(kvImportedSchema.shape.failures.element.shape)),
})

type Listed = z.infer<typeof listedSchema>
/** An entry that has expired since the export is not written. */
type Done = (entry: ExportEntry, isWritten: boolean) => void

/** Yields every key that exists from the start of the export to its end. It is not a snapshot. */
export async function* readEntries(
  client: ApiClient,
  prefix: string | undefined,
): AsyncGenerator<ExportEntry> {
  for await (const page of exportPages(client, prefix)) {
    const missing = new Group<Listed>(MAX_CALLS, kvLimits.valueBytes)
    for (const head of page) {
      const { base64, expiresAt, key } = head
      // Earlier keys go first, so that the file is sorted.
      if (base64 === undefined ? missing.add(head, head.bytes) : !missing.isEmpty) {
        yield* await readEach(client, missing.take())
      }
      if (base64 !== undefined) yield { key, value: Buffer.from(base64, 'base64'), expiresAt }
    }
    yield* await readEach(client, missing.take())
  }
}

async function* exportPages(
  client: ApiClient,
  prefix: string | undefined,
): AsyncGenerator<readonly Listed[]> {
  let after: string | undefined
  try {
    do {
      const path = `/v1/export${queryText({ prefix, after })}`
      const { entries, next } = await client.call({ path, keepAlive: true }, pageSchema)
      yield entries
      after = next
    } while (after !== undefined)
  } catch (error) {
    if (!hasCode(error, 'ERR_NOT_FOUND')) throw error
    yield* pages(client, { prefix, limit: undefined, after })
  }
}

/** Calls `done` for each entry, also for those that succeed beside one that fails. */
export async function writeEntries(
  client: ApiClient,
  entries: AsyncIterable<ExportEntry>,
  done: Done,
): Promise<void> {
  const batch = new Group<ExportEntry>(httpLimits.batchKeys, httpLimits.batchBytes)
  const singles = new Group<ExportEntry>(MAX_CALLS, kvLimits.valueBytes)
  let takesBatches: boolean | undefined
  const flush = async (): Promise<void> => {
    await writeBatch(client, batch.take(), done)
    const writes = singles.take().map(async (entry) => done(entry, await writeEntry(client, entry)))
    // After a failure the count is only right once the other writes have ended.
    await Promise.allSettled(writes)
    await Promise.all(writes)
  }
  for await (const entry of entries) {
    takesBatches ??= await hasImportRoute(client)
    const { key, value } = entry
    const isSingle = !takesBatches || key === '' || value.length > httpLimits.batchValueBytes
    // If a key is in the file twice, the later line must win.
    if (!isSingle && singles.has(key)) await flush()
    // In JSON, a character of the key can take six bytes.
    const isFull = isSingle
      ? singles.add(entry, value.length)
      : batch.add(entry, 6 * key.length + (value.length * 4) / 3)
    if (isFull) await flush()
  }
  await flush()
}

/** Collects items that are sent together, with a bound on their number and their memory. */
class Group<Item extends { readonly key: string }> {
  private items: Item[] = []
  private bytes = 0
  private readonly maxItems: number
  private readonly maxBytes: number

  constructor(maxItems: number, maxBytes: number) {
    this.maxItems = maxItems
    this.maxBytes = maxBytes
  }

  get isEmpty(): boolean {
    return this.items.length === 0
  }

  /** Returns whether the group is full now. */
  add(item: Item, bytes: number): boolean {
    this.bytes += bytes
    return this.items.push(item) >= this.maxItems || this.bytes >= this.maxBytes
  }

  has(key: string): boolean {
    return this.items.some((item) => item.key === key)
  }

  take(): Item[] {
    this.bytes = 0
    return this.items.splice(0)
  }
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

async function writeBatch(client: ApiClient, batch: ExportEntry[], done: Done): Promise<void> {
  const live: ExportEntry[] = []
  for (const entry of batch) {
    if (entry.expiresAt === undefined || Date.parse(entry.expiresAt) > Date.now()) live.push(entry)
    else done(entry, false)
  }
  if (live.length === 0) return
  const entries = live.map(({ key, value, expiresAt }) => ({
    key,
    base64: value.toString('base64'),
    expiresAt,
  }))
  const call = { method: 'POST', path: '/v1/import', json: { entries }, keepAlive: true } as const
  const { failures } = await client.call(call, importedSchema)
  const failed = new Set(failures.map(({ index }) => index))
  for (const [index, entry] of live.entries()) if (!failed.has(index)) done(entry, true)
  const first = failures.at(0)
  if (first === undefined) return
  throw new CommandFailure(
    exitCodes.failed,
    first.code,
    printable(first.detail),
    printable(first.hint),
  )
}

async function readEach(client: ApiClient, heads: Listed[]): Promise<ExportEntry[]> {
  const entries = await Promise.all(heads.map((head) => readEntry(client, head)))
  return entries.filter((entry) => entry !== undefined)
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
