// The page polls the keys that it shows, instead of watching the store for changes. A watch would
// send the page every write under the prefix, even for keys that it does not show. It would also
// hold one of the six connections that a browser allows to an agent, for all tabs together.
import { batch, computed, signal } from '@preact/signals'
import { KeyApi } from '../api/kv.ts'
import type { Config, KeyEntry } from '../api/types.ts'
import { type Folders, foldersBelow, recordsPrefix, withoutRecords } from '../logic/key-list.ts'
import { client } from './session.ts'

const pageSize = 200
/** The maximum number of keys that the agent lists in one response. */
const maxPageSize = 1_000
/** The maximum number of keys in the list. To see further keys, the user enters a prefix. */
const maxListed = 5_000
const folderBatchSize = 50

export const keyApi = new KeyApi(client)

/** Whether the agent refuses writes, because it has neither `--data-dir` nor `--in-memory`. */
export const isReadOnly = signal(false)

export async function pollStoreMode(signal: AbortSignal): Promise<void> {
  isReadOnly.value = (await client.json<Config>('v1/config', { signal })).store === 'read-only'
}

export const prefix = signal('')
/** Whether the agent may lack keys that other members have. */
export const isIncomplete = signal(false)
/** The listed keys. Undefined until the first page has arrived. */
export const entries = signal<readonly KeyEntry[] | undefined>(undefined)
/** Whether there are more keys than the list shows. */
export const hasMore = signal(false)
/** The folders (key prefixes) that the user can open when there are too many keys to list. */
export const folders = signal<Folders | undefined>(undefined)
/** The keys that changed between the last two reads. They are highlighted. */
export const changed = signal<ReadonlySet<string>>(new Set())

/** Whether the user wants to see the toolkit's own records, such as the runs of jobs. */
export const showsRecords = signal(false)
/** Whether a list has met such records, so that the page offers to show them. */
export const hasRecords = signal(false)

/** Returns a function that lists one page. A prefix that asks for the records always gets them. */
function pagesBelow(below: string, signal: AbortSignal) {
  const keepsRecords = showsRecords.value || below.startsWith(recordsPrefix)
  return async (limit: number, after: string | undefined) => {
    const page = await keyApi.list(below, limit, signal, after)
    if (keepsRecords) return page
    const rest = withoutRecords(page)
    if (rest.entries.length < page.entries.length) hasRecords.value = true
    return rest
  }
}

/** How many keys and folders to show. Both numbers grow when the user asks for more. */
const wantedKeys = signal(pageSize)
const wantedFolders = signal(folderBatchSize)
export const canListMore = computed(() => hasMore.value && wantedKeys.value < maxListed)

prefix.subscribe(() => {
  wantedKeys.value = pageSize
  wantedFolders.value = folderBatchSize
  folders.value = undefined
})

export function listMore(): void {
  wantedKeys.value += pageSize
}

export function findMoreFolders(): void {
  wantedFolders.value += folderBatchSize
}

/** The pause between polls of the key list: one second for each request that the list needs. */
export const keysPauseMs = (): number => Math.ceil(wantedKeys.peek() / maxPageSize) * 1_000

/**
 * Identifies the last poll's query: its key count and filters. When the user changes the query, the
 * new rows must not be highlighted as changed keys.
 */
let listed = ''

export async function pollKeys(signal: AbortSignal): Promise<void> {
  const [below, wanted] = [prefix.value, wantedKeys.value]
  const list = pagesBelow(below, signal)
  const asked = `${wanted} ${showsRecords.value} ${below}`
  const found: KeyEntry[] = []
  let after: string | undefined
  let mayLackKeys = false
  do {
    const limit = Math.min(maxPageSize, wanted - found.length)
    const page = await list(limit, after)
    found.push(...page.entries)
    after = page.next
    mayLackKeys ||= page.isIncomplete
  } while (after !== undefined && found.length < wanted)
  const known = new Map(entries.value?.map(({ key, version }) => [key, version]))
  const fresh = found.filter(({ key, version }) => asked === listed && known.get(key) !== version)
  listed = asked
  batch(() => {
    entries.value = found
    isIncomplete.value = mayLackKeys
    hasMore.value = after !== undefined
    changed.value = new Set(fresh.map(({ key }) => key))
  })
}

export async function pollFolders(signal: AbortSignal): Promise<void> {
  const below = prefix.value
  const list = pagesBelow(below, signal)
  folders.value = hasMore.value
    ? await foldersBelow(below, wantedFolders.value, (after) => list(pageSize, after))
    : undefined
}
