// What the fixtures of a release contain. `write-fixtures.ts` stores it, and `stored.suite.ts` reads it.
import { root, startProgram } from '../support/index.ts'

export const CLAIMS = ['invoice 1', '账单 \\ 2']
export const KEYS = { plain: 'text', '中文/é': '值', empty: '', expires: 'in 90 years' }
export const LEASES_PATH = '/apis/coordination.k8s.io/v1/namespaces/shop/leases'

export function startHolder(coordinator: object, checkout = root) {
  const args = [JSON.stringify({ checkout, ...coordinator })]
  return startProgram(new URL('holder.mjs', import.meta.url), { args })
}
