// What the fixtures of a release contain. `write-fixtures.ts` stores it, and `stored.suite.ts` reads it.
import { createRequire } from 'node:module'
import { root, startProgram } from '../../support/index.ts'

export const CLAIMS = ['invoice 1', '账单 \\ 2']
export const KEYS = { plain: 'text', '中文/é': '值', empty: '', expires: 'in 90 years' }
export const LEASES_PATH = '/apis/coordination.k8s.io/v1/namespaces/shop/leases'

export interface Access {
  readonly postgres?: string
  readonly kubernetes?: object
}

export function startHolder(coordinator: Access, checkout = root) {
  const args = [JSON.stringify({ checkout, ...coordinator })]
  return startProgram(new URL('holder.mjs', import.meta.url), { args })
}

/** The store's identity record as a checkout reads it. Releases before 0.3 keep none. */
export async function readRecord({ postgres, kubernetes }: Access, checkout = root) {
  const load = createRequire(`${checkout}/packages/toolkit/package.json`)
  const coordinator = postgres
    ? load('hearsay/postgres').postgres(postgres)
    : load('hearsay/kubernetes').kubernetes(kubernetes)
  const connection = await coordinator.connect({ app: 'café', warn: console.warn })
  try {
    return await connection.registry?.read(AbortSignal.timeout(60_000))
  } finally {
    await connection.close()
  }
}
