// What our own engines do beyond the contract of `LeaseStore`. The test coordinator has to do the same,
// or it would hide faults that real engines show. Other people's stores need not.
import assert from 'node:assert/strict'
import { type LeaseStoreFixture, Trial } from '../../src/coordinators/conformance/trial.ts'
import { leaseStoreChecks } from '../../src/coordinators/conformance.ts'

const checks: Record<string, (trial: Trial, fixture: LeaseStoreFixture) => Promise<void>> = {
  'a holder that asks again keeps its token, so a late release of its first grant frees the name':
    async (trial) => {
      const first = await trial.granted(0, 'lock')
      assert.equal((await trial.granted(0, 'lock')).token, first.token)
      await trial.release(0, first)
      await trial.granted(1, 'lock')
    },

  'a holder that asks again after its release gets a token that the release cannot free': async (
    trial,
  ) => {
    const first = await trial.granted(0, 'lock')
    await trial.release(0, first)
    const second = await trial.granted(0, 'lock')
    assert.ok(second.token > first.token)
    await trial.release(0, first)
    assert.deepEqual(await trial.renew(0, first), [false])
    await trial.refused(1, 'lock')
  },

  'a late renewal revives a lease that has expired, but not one that was released': async (
    trial,
  ) => {
    const [expired, released] = [await trial.granted(0, 'a'), await trial.granted(0, 'b')]
    await trial.release(0, released)
    await trial.letExpire('a')
    assert.deepEqual(await trial.renew(0, expired, released), [true, false])
    await trial.refused(1, 'a')
    await trial.granted(1, 'b')
  },

  'a repeated claim lengthens its time, and a late one never shortens it': async (trial) => {
    for (const ttlMs of [1, 600_000, 1]) assert.equal(await trial.claim(0, 'job', ttlMs), true)
    await trial.advance(100 + trial.slackMs)
    assert.equal(await trial.claim(1, 'job'), false)
  },

  'any process can release leases, and a repeated release spares later holders': async (
    trial,
    { stores },
  ) => {
    const old = await trial.granted(0, 'a')
    await trial.release(0, old)
    const later = await trial.granted(2, 'a')
    const others = [await trial.granted(0, 'b\n报告'), await trial.granted(2, 'c')]
    const leases = [old, ...others]
    if (stores[1].releaseAll) await stores[1].releaseAll(leases, new AbortController().signal)
    else for (const lease of leases) await trial.release(1, lease)
    await trial.refused(3, 'a')
    assert.deepEqual(await trial.renew(2, later), [true])
    for (const { name } of others) await trial.granted(3, name)
  },

  'tokens do not count from 1': async (trial) => {
    assert.ok((await trial.granted(0, 'lock')).token > 1n)
  },

  'a call whose caller has given up is refused, and never sent': async (trial, { stores }) => {
    await assert.rejects(stores[0].acquire([{ name: 'lock', holder: 'a' }], AbortSignal.abort()))
    await trial.granted(1, 'lock')
  },

  'a burst of calls waits for a few connections, and a renewal passes it': async (trial) => {
    const lease = await trial.granted(0, 'lock')
    await trial.renew(0, lease)
    let answered = 0
    // On a slow server, the last ones run out of time while they wait.
    const claims = Promise.allSettled(
      Array.from({ length: 200 }, (_, index) =>
        trial.claim(0, `job ${index}`).then(() => answered++),
      ),
    )
    await trial.renew(0, lease)
    const before = answered
    await claims
    assert.ok(answered > 0, 'No claim was answered.')
    assert.ok(before < 150, `${before} of 200 claims came before the renewal.`)
  },
}

/** The public checks, and those of the built-in engines. */
export function builtInStoreChecks(open: () => Promise<LeaseStoreFixture>) {
  const own = Object.entries(checks).map(([name, check]) => ({
    name,
    run: async () => {
      const fixture = await open()
      try {
        await check(new Trial(fixture), fixture)
      } finally {
        await fixture.close()
      }
    },
  }))
  return [...leaseStoreChecks(open), ...own]
}
