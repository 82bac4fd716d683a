import { claimChecks } from './conformance/claims.ts'
import { leaseChecks } from './conformance/leases.ts'
import { type LeaseStoreFixture, Trial } from './conformance/trial.ts'

export type { LeaseStoreFixture } from './conformance/trial.ts'

export interface LeaseStoreCheck {
  /** The check's name, which is a sentence such as `one of many contenders wins a claim`. */
  readonly name: string
  /**
   * Runs the check, and rejects if the store fails it. A check waits for up to five times the sum
   * of `leaseMs` and `slackMs`.
   */
  readonly run: () => Promise<void>
}

/**
 * Returns the checks that every `LeaseStore` must pass. They work with any test runner: `for (const
 * { name, run } of leaseStoreChecks(open)) test(name, run)`.
 * @param open Called once for each check. It returns stores in which no name is taken.
 */
export function leaseStoreChecks(open: () => Promise<LeaseStoreFixture>): LeaseStoreCheck[] {
  return Object.entries({ ...claimChecks, ...leaseChecks }).map(([name, check]) => ({
    name,
    run: async () => {
      const fixture = await open()
      try {
        await check(new Trial(fixture))
      } finally {
        await fixture.close()
      }
    },
  }))
}
