// How long a lease lasts, on every database.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { defer } from '../../support/index.ts'
import { engineAt } from './engines.ts'
import { connect, never, unique } from './support.ts'

/** @param hasOptions whether the coordinator has a `leaseMs` option of its own */
export function testLeaseLengths(url: () => string, hasOptions: boolean) {
  it.each([
    { own: undefined, general: undefined, expected: 8_000 },
    { own: undefined, general: 30_000, expected: 30_000 },
    ...(hasOptions ? [{ own: 12_000, general: 30_000, expected: 12_000 }] : []),
  ])(
    "lasts $expected ms if the coordinator's leaseMs is $own and the cluster's is $general",
    async (given) => {
      const context = { app: unique(), leaseMs: given.general, warn: console.warn }
      const connection = await engineAt(url(), { leaseMs: given.own }).connect(context)
      defer(() => connection.close())
      expect(connection.leases.leaseMs).toBe(given.expected)
    },
  )

  it.concurrent('is not shortened when a delayed renewal arrives with an earlier expiry time', async () => {
    const app = unique()
    const { leases } = await connect(engineAt(url(), { leaseMs: 600_000 }), app)
    // Its expiry is the earlier one, like that of a statement that began long ago.
    const { leases: late } = await connect(engineAt(url(), { leaseMs: 1_000 }), app)
    const request = { name: 'lock', holder: 'one' }
    const lease = { ...request, token: 0n, ...(await leases.acquire([request], never()))[0] }
    expect(await late.renew([lease], never())).toEqual([true])
    await sleep(1_100)
    expect(await leases.acquire([{ name: 'lock', holder: 'two' }], never())).toEqual([undefined])
  })
}
