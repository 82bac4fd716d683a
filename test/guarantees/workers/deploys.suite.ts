import { expect, it } from 'vitest'
import { variants } from '../../support/variants.ts'
import { runDeploys, STORES } from './deploys.ts'

// A lock that a worker leaves behind stays taken for most of a lease. With a lease this long, a busy
// machine can neither cost a worker its lease nor look like such a lock.
const LEASE_MS = 60_000

it.for(variants(...STORES))(
  'busy workers on %s finish their jobs and release their locks in a deploy',
  async (store) => {
    const { problems, longestUnusedMs } = await runDeploys({ store, deploys: 2, leaseMs: LEASE_MS })
    expect(problems).toEqual([])
    expect(longestUnusedMs).toBeLessThan(LEASE_MS / 2)
  },
)
