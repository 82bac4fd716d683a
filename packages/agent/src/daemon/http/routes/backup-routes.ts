import { type BatchEntry, type BatchResult, listPacked, putAll } from '@hearsay/kv/internal'
import { type ExportEntry, entryLine, intactEntry } from '../../../contract/export-format.ts'
import { incompleteHeader } from '../../../contract/incomplete-header.ts'
import {
  type KvImportedJson,
  type KvImportJson,
  type KvPageEndJson,
  kvExportQuery,
  kvImportedSchema,
  kvImportSchema,
} from '../../../contract/kv-schemas.ts'
import { largePagesHeader } from '../../../contract/large-pages-header.ts'
import { httpLimits } from '../../../contract/limits.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import { type Route, route } from '../routing/route.ts'
import { problemOf } from '../server/problem-reply.ts'
import { Reply } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'
import { afterFirstCopy } from './first-copy-gate.ts'
import { checkNotLeaving } from './kv-routes.ts'
import { checkMapWrite } from './map-guard.ts'

const contentType = 'application/x-ndjson'
const { batchBytes, batchKeys, largePageKeys } = httpLimits

/**
 * Routes that transfer a batch of keys, for `hearsay kv export` and `import`. A backup is a series
 * of short requests, so it interleaves with other requests and stays within the usual limits.
 */
export function backupRoutes(agent: AgentServices): Route[] {
  return afterFirstCopy(agent, [
    route({
      call: 'GET /v1/export',
      access: 'read',
      summary: 'A page of keys on this member, with their values',
      query: kvExportQuery,
      headers: {
        'Hearsay-Large-Pages': `With \`true\`, a page has up to ${largePageKeys} keys instead of ${batchKeys}, which is the most that one import takes`,
      },
      answer: {
        description:
          'A line for each key, as `hearsay kv export` writes it. A last line has their number (`keys`) and the `bytes` of their values. If there are more keys, give its `next` as `after`. If it has `large`, the value of that `key` did not fit: read the key. `incomplete` says why this member may lack keys, or is false, and `remedy` may say what to do. `copyOf` is set if it runs alone on a copied data directory',
        contentType,
      },
      handle: ({ client, query }) => {
        const maxKeys = client.header(largePagesHeader) === 'true' ? largePageKeys : batchKeys
        return exportPage(agent, query.prefix ?? '', query.after, maxKeys)
      },
    }),
    route({
      call: 'POST /v1/import',
      access: 'write',
      summary: 'Write many keys, each as PUT /v1/kv/{key} would; some may fail while others do not',
      body: { json: kvImportSchema, maxBytes: httpLimits.importBytes },
      answer: { description: 'The number of keys that were written', json: kvImportedSchema },
      handle: ({ json }) => importKeys(agent, json),
    }),
  ])
}

async function exportPage(
  agent: AgentServices,
  prefix: string,
  after: string | undefined,
  maxKeys: number,
): Promise<Reply> {
  const { completeness, leaving, store } = agent
  const reason =
    after === undefined ? await completeness.reasonAfterWaiting(leaving) : completeness.reason
  const page = listPacked(store, prefix, after, maxKeys)
  const end: KvPageEndJson = {
    keys: 0,
    bytes: 0,
    next: page.next,
    copyOf: agent.copyOf,
    ...(reason === undefined ? { incomplete: false } : completeness.explain(reason)),
  }
  let lines = ''
  for (const { key, value, expiresAt: expiry } of page.entries) {
    const expiresAt = expiry === undefined ? undefined : new Date(expiry).toISOString()
    if (value.length > batchBytes) end.large = { key, bytes: value.length, expiresAt }
    else {
      const bytes = typeof value === 'string' ? Buffer.from(value, 'latin1') : Buffer.from(value)
      lines += entryLine({ key, value: bytes, expiresAt })
      end.keys++
      end.bytes += value.length
    }
    if (end.large === undefined && lines.length < batchBytes) continue
    end.next = key
    break
  }
  return new Reply(`${lines}${JSON.stringify(end)}\n`, {
    'content-type': contentType,
    'cache-control': 'no-store',
    ...(reason !== undefined && { [incompleteHeader]: 'true' }),
  })
}

async function importKeys(agent: AgentServices, json: KvImportJson): Promise<KvImportedJson> {
  checkNotLeaving(agent)
  const entries = json.entries.map((line, index) => intactEntry(line) ?? refuseDamaged(index))
  const result: KvImportedJson = { keys: 0, bytes: 0, expired: 0 }
  const delayed: Promise<BatchResult>[] = []
  const batch = await putAll(agent.store, writableNow(agent, entries, result, delayed))
  for (const { keys, bytes, errors } of [batch, ...(await Promise.all(delayed))]) {
    result.keys += keys
    result.bytes += bytes
    for (const error of errors) {
      const { code, hint, message } = problemOf(error)
      if (code === 'ERR_INTERNAL') throw error
      result.failure ??= { code, detail: message, hint }
    }
  }
  return result
}

/**
 * Yields the entries that can be written at once, so that each entry's check sees the earlier writes.
 * It counts expired entries in `result`, and adds the writes that await a check to `delayed`.
 *
 * Do not nest this generator in its caller. V8 keeps a nested generator's closure until the next full
 * garbage collection, so every batch would stay in memory until then.
 */
function* writableNow(
  agent: AgentServices,
  entries: readonly ExportEntry[],
  result: KvImportedJson,
  delayed: Promise<BatchResult>[],
): Generator<BatchEntry> {
  const usedMaps = new Map<string, Promise<boolean | undefined>>()
  for (const { key, value, expiresAt: expiry } of entries) {
    const entry = { key, value, expiresAt: expiry === undefined ? undefined : Date.parse(expiry) }
    if (entry.expiresAt !== undefined && entry.expiresAt <= Date.now()) {
      result.expired++
      continue
    }
    const checking = checkEntry(agent, entry, usedMaps)
    if (checking === undefined) yield entry
    else delayed.push(putAfter(checking, agent, entry))
  }
}

/** Like `checkMapWrite`, but an invalid key rejects the promise, and so fails only its own entry. */
function checkEntry(
  agent: AgentServices,
  { key, value }: BatchEntry,
  usedMaps: Map<string, Promise<boolean | undefined>>,
): Promise<void> | undefined {
  try {
    return checkMapWrite(agent, key, value, usedMaps)
  } catch (error) {
    return Promise.reject(error instanceof Error ? error : new Error(String(error)))
  }
}

async function putAfter(
  checking: Promise<void>,
  agent: AgentServices,
  entry: BatchEntry,
): Promise<BatchResult> {
  try {
    await checking
    checkNotLeaving(agent)
    return await putAll(agent.store, [entry])
  } catch (error) {
    return { keys: 0, bytes: 0, errors: [error] }
  }
}

function refuseDamaged(index: number): never {
  throw new HttpProblem('ERR_BODY', `Entry ${index} has a wrong checksum. Nothing was changed.`)
}
