import { expect, it } from 'vitest'
import { runDeploys, STORES } from './deploys.ts'

it.for(STORES)(
  'ten deploys of busy workers on %s cut no job, and leave no lock unused for a second',
  async (store) => {
    const outcome = await runDeploys({ store, deploys: 10 })
    console.log(outcome)
    expect(outcome.problems).toEqual([])
    expect(outcome.longestUnusedMs).toBeLessThan(1_000)
  },
)
