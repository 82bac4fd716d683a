import { listPacked } from '@hearsay/kv/internal'
import type { Agent } from '../../agent/agent.ts'
import { httpLimits } from '../limits.ts'
import { problemOf } from '../problem.ts'
import { type Route, route } from '../route.ts'
import {
  type KvExportJson,
  type KvImportedJson,
  type KvImportJson,
  kvExportQuery,
  kvExportSchema,
  kvImportedSchema,
  kvImportSchema,
} from '../schemas/kv.ts'
import { afterFirstCopy } from './first-copy-gate.ts'
import { checkStays } from './kv-routes.ts'
import { checkMapWrite } from './map-guard.ts'

/**
 * Many keys in one call, for `hearsay kv export` and `import`. A backup is a series of such calls and
 * not one long one, so it takes turns with other requests, and stays within their limits.
 */
export function backupRoutes(agent: Agent): Route[] {
  return afterFirstCopy(agent.readiness.firstCopy, [
    route({
      call: 'GET /v1/export',
      summary: 'A page of keys on this member, with their values',
      query: kvExportQuery,
      answer: { description: 'The page', json: kvExportSchema },
      handle: ({ query }) => exportPage(agent, query.prefix ?? '', query.after),
    }),
    route({
      call: 'POST /v1/import',
      summary: 'Write many keys, each as PUT /v1/kv/{key} would; some may fail while others do not',
      body: { json: kvImportSchema, maxBytes: httpLimits.importBytes },
      answer: { description: 'All keys but the failures are written', json: kvImportedSchema },
      handle: ({ json }) => importKeys(agent, json),
    }),
  ])
}

function exportPage({ store }: Agent, prefix: string, after: string | undefined): KvExportJson {
  const page = listPacked(store, prefix, after, httpLimits.batchKeys)
  const entries: KvExportJson['entries'] = []
  let bytes = 0
  for (const { key, value, expiresAt } of page.entries) {
    if (bytes >= httpLimits.batchBytes) return { entries, next: entries.at(-1)?.key }
    const base64 = value.length > httpLimits.batchValueBytes ? undefined : base64Of(value)
    const expiry = expiresAt === undefined ? undefined : new Date(expiresAt).toISOString()
    entries.push({ key, bytes: value.length, base64, expiresAt: expiry })
    bytes += key.length + (base64?.length ?? 0)
  }
  return { entries, next: page.next }
}

function base64Of(value: Uint8Array | string): string {
  return (typeof value === 'string' ? Buffer.from(value, 'latin1') : Buffer.from(value)).toString(
    'base64',
  )
}

async function importKeys(agent: Agent, { entries }: KvImportJson): Promise<KvImportedJson> {
  checkStays(agent)
  const failures: KvImportedJson['failures'] = []
  const writes = entries.map(async ({ key, base64, expiresAt }, index) => {
    try {
      const value = Buffer.from(base64, 'base64')
      const checking = checkMapWrite(agent, key, value)
      if (checking !== undefined) await checking.then(() => checkStays(agent))
      await agent.store.put(
        key,
        value,
        expiresAt === undefined ? {} : { expiresAt: Date.parse(expiresAt) },
      )
    } catch (error) {
      const { code, hint, message } = problemOf(error)
      if (code === 'ERR_INTERNAL') throw error
      failures.push({ index, code, detail: message, hint })
    }
  })
  await Promise.all(writes)
  return { failures }
}
