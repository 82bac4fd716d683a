import { readFileSync } from 'node:fs'
import { it } from 'vitest'
import { leaseStoreChecks } from '../../src/coordinators/conformance.ts'

const page = readFileSync(
  new URL('../../../../docs/reference/coordinators.md', import.meta.url),
  'utf8',
)
const [, example] = /## Write your own.*?^import .*?$(.*?)^const discovery/ms.exec(page) ?? []

const checks = leaseStoreChecks(async () => {
  let now = 0
  // oxlint-disable-next-line typescript/no-implied-eval
  const store = new Function('Date', `${example}; return leases`)({ now: () => now })
  return { stores: [store, store], advance: async (ms) => (now += ms), close: () => undefined }
})

it.each(checks)("the manual's example coordinator passes the conformance check: $name", ({ run }) =>
  run(),
)
