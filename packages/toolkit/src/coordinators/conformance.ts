import { claimChecks } from './conformance/claims.ts'
import { leaseChecks } from './conformance/leases.ts'
import { type LeaseStoreFixture, Trial } from './conformance/trial.ts'

export type { LeaseStoreFixture } from './conformance/trial.ts'

export interface LeaseStoreCheck {
  /** A sentence, such as `one of many contenders wins a claim`. */
  readonly name: string
  /** Rejects if the store does not behave so. It lets up to five times `leaseMs` pass. */
  readonly run: () => Promise<void>
}

/**
 * What every `LeaseStore` has to do, for any test runner:
 * `for (const { name, run } of leaseStoreChecks(open)) test(name, run)`.
 * @param open Called once for each check. It gives stores in which no name is taken.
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
