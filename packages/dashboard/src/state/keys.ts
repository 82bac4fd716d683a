import { batch, computed, signal } from '@preact/signals'
import { EventStream } from '../api/event-stream.ts'
import { KeyApi } from '../api/kv.ts'
import type { KeyChange, KeyEntry } from '../api/types.ts'
import { objectOf } from '../logic/json.ts'
import { applyChange, foldersBelow } from '../logic/key-list.ts'
import { browserClock } from './clock.ts'
import { client } from './session.ts'
import { followWrite } from './spread.ts'

const pageSize = 200
/** The largest list. To see further keys, the reader enters a prefix. */
const maxListed = 5_000

export const keyApi = new KeyApi(client)

/** Writes a key, and follows how it spreads. */
export async function writeKey(...write: Parameters<KeyApi['write']>): Promise<void> {
  void followWrite(await keyApi.write(...write))
}

export const prefix = signal('')
/** Undefined until the first page has arrived. */
export const entries = signal<readonly KeyEntry[] | undefined>(undefined)
/** Where the next page begins. */
const next = signal<string | undefined>(undefined)
export const hasMore = computed(
  () => next.value !== undefined && (entries.value?.length ?? 0) < maxListed,
)
/** The prefixes to open, if there are too many keys to list. */
export const folders = signal<readonly string[]>([])
export const listProblem = signal<unknown>(undefined)
/** The versions of keys that changed while we watched. They are highlighted for a moment. */
export const changed = signal<ReadonlySet<string>>(new Set())

let latest = 0
/** How many keys to show. Grows by a page when the reader asks for more. */
let wanted = pageSize
let wantedPrefix = ''

/** Reads the keys with the prefix again, up to `wanted`. */
async function listKeys(): Promise<void> {
  const asked = ++latest
  if (wantedPrefix !== prefix.value) {
    wantedPrefix = prefix.value
    wanted = pageSize
  }
  try {
    const found: KeyEntry[] = []
    let after: string | undefined
    do {
      const page = await keyApi.list(wantedPrefix, pageSize, after)
      if (asked !== latest) return
      found.push(...page.entries)
      after = page.next
    } while (after !== undefined && found.length < wanted)
    batch(() => {
      entries.value = found
      next.value = after
      listProblem.value = undefined
    })
    const keys = after === undefined ? [] : found.map(({ key }) => key)
    const below = await foldersBelow(wantedPrefix, keys, async (last) => {
      const { entries: next } = await keyApi.list(wantedPrefix, 1, last)
      return next[0]?.key
    })
    if (asked === latest) folders.value = below
  } catch (error) {
    if (asked === latest) listProblem.value = error
  }
}

export async function listMore(): Promise<void> {
  wanted += pageSize
  await listKeys()
}

/** Keeps the list up to date until it is stopped. */
export function watchKeys(): () => void {
  const watched = prefix.value
  const stream = new EventStream({
    clock: browserClock,
    random: Math.random,
    open: (headers, signal) => keyApi.watch(watched, { headers, signal }),
    onState: (state) => {
      if (state.phase === 'open') void listKeys()
      if (state.phase === 'refused') listProblem.value = state.problem
    },
    onMessage: (data) => {
      const told = objectOf(data) as KeyChange | undefined
      if (told?.type !== undefined) change(told)
    },
  })
  stream.start()
  return () => stream.stop()
}

function change(told: KeyChange): void {
  if (told.type === 'reset') return void listKeys()
  if (entries.value === undefined) return
  const now = new Date().toISOString()
  entries.value = applyChange(entries.value, told, next.value, now).slice(0, maxListed)
  mark(told.version)
}

const markMs = 1_500

function mark(version: string): void {
  changed.value = new Set([...changed.value, version])
  setTimeout(() => {
    changed.value = new Set([...changed.value].filter((each) => each !== version))
  }, markMs)
}
