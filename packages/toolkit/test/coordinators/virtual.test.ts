import { describe, expect, it } from 'vitest'
import { MAX_CONNECTIONS } from '../../src/coordinators/database/pool.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { builtInStoreChecks } from './built-in-checks.ts'

const context = { app: 'test', warn: () => undefined }
const never = new AbortController().signal
const lock = (holder: string) => [{ name: 'lock', holder }]

async function open() {
  const world = new Deployment(1)
  const coordinator = world.coordinator()
  const connections = await Promise.all([1, 2].map(() => coordinator.connect(context)))
  const stores = connections.map(({ leases }) => leases)
  const isFree = async () => {
    const [grant] = await world.during(stores[1].acquire(lock('other'), never))
    if (grant) await world.during(stores[1].release({ ...lock('other')[0], ...grant }, never))
    return grant !== undefined
  }
  const advance = (ms: number) => world.advance(ms)
  return { world, coordinator, stores, isFree, advance, close: () => undefined }
}

describe('the test coordinator', () => {
  it.each(builtInStoreChecks(open))('passes the conformance check: $name', ({ run }) => run())

  it("has the same connection limit as a real database's pool, and reserves one connection for lease renewals", async () => {
    const { world, coordinator, stores } = await open()
    const sent: string[] = []
    coordinator.disturb(({ kind }) => {
      sent.push(kind)
      return { delayMs: 1_000 }
    })
    for (let count = 0; count < 5; count++) void stores[0].acquire(lock('a'), never)
    for (let count = 0; count < 2; count++) void stores[0].renew([], never)
    expect(sent).toEqual([...Array(MAX_CONNECTIONS - 1).fill('acquire'), 'renew'])
    await world.advance(3_000)
    expect(sent.slice(MAX_CONNECTIONS)).toEqual(['renew', 'acquire', 'acquire'])
  })

  it.each([
    ['has given up', { delayMs: 5_000 }],
    ['has lost the connection', { delayMs: 5_000, breaksConnection: true }],
  ])('still runs a statement after its caller %s', async (_name, fault) => {
    const { world, coordinator, stores, isFree } = await open()
    const caller = new AbortController()
    const end = coordinator.disturb(() => fault)
    const outcome = stores[0].acquire(lock('a'), caller.signal).catch(() => 'rejected')
    end()
    await world.advance(3_000)
    caller.abort()
    expect([await outcome, await isFree()]).toEqual(['rejected', true])
    await world.advance(3_000)
    expect(await isFree()).toBe(false)
  })

  it('can lose an answer, and the call then times out after ten seconds', async () => {
    const { world, coordinator, stores, isFree } = await open()
    const end = coordinator.disturb(() => ({ answerDelayMs: Infinity }))
    const outcome = stores[0].acquire(lock('a'), never).catch(() => world.now)
    end()
    await world.advance(1_000)
    expect([await isFree(), await world.during(outcome)]).toEqual([false, 10_000])
  })
})
