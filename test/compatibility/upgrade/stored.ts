// What the fixtures of a release contain. `write-fixtures.ts` stores it, and `stored.suite.ts` reads it.
import { existsSync, readdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { root, startProgram } from '../../support/index.ts'
import { LAST_RELEASE } from './release.ts'

export const CLAIMS = ['invoice 1', '账单 \\ 2']
export const KEYS = { plain: 'text', '中文/é': '值', empty: '', expires: 'in 90 years' }
export const LEASES_PATH = '/apis/coordination.k8s.io/v1/namespaces/shop/leases'

const FIXTURES = join(import.meta.dirname, 'fixtures')

export const fixtureOf = (release: string, name: string) => join(FIXTURES, release, name)

/**
 * The releases whose fixtures have this file. 0.2.0 has no identity record, 0.8.0 has tables without
 * a fillfactor, and 0.14.0 has no `given-key-ids.json`. The last release is always listed, so that
 * a test fails if its fixture is missing.
 */
export function releasesWith(name: string): string[] {
  const older = readdirSync(FIXTURES).filter((release) => release !== LAST_RELEASE.version)
  return [LAST_RELEASE.version, ...older.filter((release) => existsSync(fixtureOf(release, name)))]
}

export interface Access {
  readonly postgres?: string
  readonly kubernetes?: object
  readonly sqlite?: string
}

export function startHolder(coordinator: Access, checkout = root) {
  const args = [JSON.stringify({ checkout, ...coordinator })]
  return startProgram(new URL('holder.mjs', import.meta.url), { args })
}

/** The store's identity record as a checkout reads it. */
export async function readRecord({ postgres, kubernetes }: Access, checkout = root) {
  const load = createRequire(`${checkout}/packages/toolkit/package.json`)
  const coordinator = postgres
    ? load('hearsay/postgres').postgres(postgres)
    : load('hearsay/kubernetes').kubernetes(kubernetes)
  const connection = await coordinator.connect({ app: 'café', warn: console.warn })
  try {
    return await connection.registry.read(AbortSignal.timeout(60_000))
  } finally {
    await connection.close()
  }
}
