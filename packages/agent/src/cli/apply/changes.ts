import { hash } from 'node:crypto'
import { decodeEntry, type ExportEntry } from '../../contract/export-format.ts'
import { CommandFailure, exitCodes } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { type Caveats, type ImportTotals, readEntries, writeEntries } from '../backup/transfer.ts'
import type { ApiClient, Call } from '../client/api-client.ts'
import { keyPath } from '../client/kv-key.ts'

/** Deletes that are sent at the same time share one disk sync at the agent. */
const parallelDeletes = 64
const QUOTE = 0x22

/** The start of the keys in which the toolkit keeps its own records, such as the runs of jobs. */
const recordsPrefix = 'hearsay%3A'

/**
 * What each key should hold: a value that does not expire, or the fingerprint of an entry. The
 * values of a large backup would not fit in memory.
 */
export type Wanted = ReadonlyMap<string, Buffer | string>

export interface Differences {
  /** The wanted keys that the store lacks. */
  readonly added: string[]
  /** The wanted keys that have another value or another expiry in the store. */
  readonly changed: string[]
  /** The other keys under the prefix, except for the toolkit's records. */
  readonly extra: string[]
  /** The changed keys whose stored value is in quotes. */
  readonly quoted: string[]
}

export function fingerprint({ value, expiresAt }: ExportEntry): string {
  const digest = hash('sha256', value, 'base64')
  return expiresAt === undefined ? digest : `${digest} ${Date.parse(expiresAt)}`
}

function hasExpiry(wanted: Buffer | string | undefined): boolean {
  return typeof wanted === 'string' && wanted.includes(' ')
}

function matches(entry: ExportEntry, wanted: Buffer | string): boolean {
  if (typeof wanted === 'string') return wanted === fingerprint(entry)
  return entry.expiresAt === undefined && wanted.equals(entry.value)
}

/** @throws CommandFailure if the agent may lack keys, since the differences would then be wrong */
export async function compare(
  client: ApiClient,
  prefix: string,
  wanted: Wanted,
): Promise<Differences> {
  const missing = new Set(wanted.keys())
  const changed: string[] = []
  const extra: string[] = []
  const quoted: string[] = []
  for await (const { lines } of readEntries(client, prefix, refuseIncomplete)) {
    for (const line of lines.toString().split('\n').slice(0, -1)) {
      const entry = decodeEntry(line)
      const { key, value } = entry
      missing.delete(key)
      const goal = wanted.get(key)
      if (goal === undefined) {
        if (!key.startsWith(recordsPrefix)) extra.push(key)
      } else if (!matches(entry, goal)) {
        changed.push(key)
        if (isQuoted(value)) quoted.push(key)
      }
    }
  }
  return { added: [...missing], changed, extra, quoted }
}

export function isQuoted(value: Uint8Array): boolean {
  return value.length > 1 && value[0] === QUOTE && value.at(-1) === QUOTE
}

/**
 * Compares again after the writes. Of several overlapping runs, the last to finish sees all their
 * writes here, so it fails unless the keys equal its file.
 * @throws CommandFailure if the keys differ from the wanted ones
 */
export async function verify(
  client: ApiClient,
  prefix: string,
  wanted: Wanted,
  prune: boolean,
): Promise<void> {
  const { added, changed, extra } = await compare(client, prefix, wanted)
  // A key may have expired since it was written, and a running application updates its records.
  const lost = added.filter((key) => !hasExpiry(wanted.get(key)))
  const keys = [...changed, ...lost, ...(prune ? extra : [])].filter(
    (key) => !key.startsWith(recordsPrefix),
  )
  if (keys.length === 0) return
  const which = `"${printable(keys[0])}"${keys.length > 1 ? ` and ${keys.length - 1} more` : ''}`
  const text = `Another client has changed ${which} meanwhile, so the keys differ from the file.`
  const hint = 'Let the other client finish or stop it, and repeat the run with the right file.'
  throw new CommandFailure(exitCodes.failed, 'ERR_KV_CONDITION', text, hint)
}

function refuseIncomplete({ incomplete, remedy = 'Use another agent.' }: Caveats): void {
  if (!incomplete) return
  const text = `This agent may lack keys, because ${printable(incomplete)}.`
  throw new CommandFailure(exitCodes.failed, 'ERR_KV_EXPORT', text, printable(remedy))
}

/**
 * Writes and then deletes, so that a key that was renamed is never absent under both names.
 * @param writes lines of an export
 * @param done counts the changes that the agent has confirmed, also if a later one fails
 */
export async function change(
  client: ApiClient,
  writes: AsyncIterable<string[]>,
  deletes: readonly string[],
  done: ImportTotals,
): Promise<void> {
  await writeEntries(client, writes, done)
  for (let at = 0; at < deletes.length; at += parallelDeletes) {
    const deleting = deletes.slice(at, at + parallelDeletes).map(async (key) => {
      await remove(client, key)
      done.keys++
    })
    // Wait for all deletes before throwing a failure, so that `done` is correct.
    await Promise.allSettled(deleting)
    await Promise.all(deleting)
  }
}

async function remove(client: ApiClient, key: string): Promise<void> {
  // The empty key, which only `--kv go-example` allows, has no address under `/v1/kv`.
  const call: Call = key === '' ? { path: '/del?key=' } : { method: 'DELETE', path: keyPath(key) }
  try {
    await client.read(await client.open({ ...call, isChange: true, keepAlive: true }))
  } catch (error) {
    // The key has expired or was deleted since the comparison.
    if (!(error instanceof CommandFailure && error.code === 'ERR_KV_UNKNOWN_KEY')) throw error
  }
}
