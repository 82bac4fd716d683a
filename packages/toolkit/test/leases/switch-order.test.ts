// @module-tag simulation
import { describe, expect, it, vi } from 'vitest'
import { sleep } from '../../src/common/timing.ts'
import { OtherStoreError } from '../../src/leases/identity/store-agreement.ts'
import { Leasing } from '../../src/leases/leasing.ts'
import { deploy, deployWithCoordinator, forever, untilAborted } from './support.ts'

/** Two processes without the coordinator, a and b, and two with it, X and Y. */
async function halfway() {
  const { world, all } = await deploy(2)
  const coordinator = world.coordinator()
  const [a, b] = all
  const X = await world.join({ coordinator })
  const Y = await world.join({ coordinator })
  await world.advance(3_000)
  return { world, coordinator, a, b, X, Y }
}

/** Each process takes the lock again and again. Returns who has had it. */
function contend(...processes) {
  const turns = []
  for (const each of processes) {
    const work = () => [turns.push(each), sleep(each.node.clock, 50)][1]
    const again = () => void each.cluster.lock('x', work).then(again, () => undefined)
    again()
  }
  return turns
}

const hold = ({ cluster }, work) =>
  new Promise((got) => {
    cluster.lock('x', (lease) => [got(lease), work(lease)][1]).catch(() => undefined)
  })

describe('a contended lock, in a cluster where only some processes use the coordinator,', () => {
  it.each([
    { calls: 'aXbYaXb', delayMs: 0 },
    { calls: 'XYXYab', delayMs: 0 },
    { calls: 'aXXXbYYa', delayMs: 0 },
    { calls: 'XYaXXb', delayMs: 150 },
  ])(
    'is granted in the order in which it was requested ($calls), with a delay of $delayMs ms to the coordinator',
    async ({ calls, delayMs }) => {
      const { world, coordinator, ...processes } = await halfway()
      coordinator.disturb(() => ({ delayMs, answerDelayMs: delayMs }))
      let served = ''
      const results = []
      for (const letter of calls) {
        const { cluster, node } = processes[letter]
        const work = async () => {
          served += `(${letter}`
          await sleep(node.clock, served.length === 2 ? 5_000 : 50)
          served += ')'
        }
        results.push(cluster.lock('x', work))
        await world.advance(400)
      }
      await world.during(Promise.all(results))
      expect(served).toBe(calls.replace(/./g, '($&)'))
    },
  )

  it('is granted to every process in turn, and is hardly ever idle', async () => {
    const { world, a, b, X, Y } = await halfway()
    const turns = contend(a, b, X, Y)
    await world.advance(5_000)
    const counts = [a, b, X, Y].map((each) => turns.filter((one) => one === each).length)
    expect(Math.min(...counts)).toBeGreaterThanOrEqual(20)
  })

  it('is also granted to a process that stays out of the leader’s queue, and only polls for it', async () => {
    const { world, coordinator, X, Y } = await halfway()
    const poller = await world.join({ coordinator })
    vi.spyOn(poller.node.use(Leasing).backend, 'sharesQueue', 'get').mockReturnValue(false)
    contend(X, Y)
    await world.advance(2_000)
    expect(await poller.cluster.lock('x', () => 'ran', { timeoutMs: 500 })).toBe('ran')
  })

  it('is not delayed by a call that has timed out', async () => {
    const { world, a, b, X } = await halfway()
    await world.during(hold(a, () => sleep(a.node.clock, 1_000)))
    const impatient = X.cluster.lock('x', forever, { timeoutMs: 500 })
    await expect(impatient).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
    expect(await b.cluster.lock('x', () => 'ran', { timeoutMs: 600 })).toBe('ran')
  })

  it.each([
    { trouble: 'refuses', begin: (coordinator) => coordinator.cut() },
    { trouble: 'hangs', begin: (coordinator) => coordinator.disturb(() => ({ delayMs: 60_000 })) },
  ])(
    'is still granted to the processes that do not use the coordinator when the coordinator $trouble',
    async ({ begin }) => {
      const { world, coordinator, a, b, X } = await halfway()
      const turns = contend(a, b, X)
      await world.advance(1_000)
      begin(coordinator)
      await world.advance(10_000)
      turns.length = 0
      await world.advance(10_000)
      expect(turns).not.toContain(X)
      expect(turns.length).toBeGreaterThan(100)
    },
  )

  it('is not delayed by a waiter that cannot win because it uses a different coordinator', async () => {
    const { world, a, b, X } = await halfway()
    const turns = contend(a, b, X)
    await world.advance(1_000)
    while (turns.at(-1) !== X) await world.advance(10)
    await world.advance(75)
    const { agreement } = X.node.use(Leasing).backend.coordinator
    vi.spyOn(agreement, 'check').mockImplementation(() => {
      throw new OtherStoreError()
    })
    turns.length = 0
    await world.advance(5_000)
    expect(turns.length).toBeGreaterThan(90)
  })

  it('is not granted to a process that lost its lease and is still running its earlier callback', async () => {
    const { world, X } = await halfway()
    const lease = await world.during(hold(X, forever))
    const next = X.cluster.lock('x', () => 'ran', { timeoutMs: 30_000 }).catch(({ code }) => code)
    await world.advance(100)
    X.block(9_000)
    expect([await world.during(next), lease.signal.aborted]).toEqual(['ERR_TIMEOUT', true])
  })

  it('goes to a waiter only after the lease of the last process without the coordinator has expired', async () => {
    const { world, a, b, X } = await halfway()
    await b.stop()
    await world.during(hold(a, forever))
    const next = X.cluster.lock('x', () => X.node.clock.now(), { timeoutMs: 20_000 })
    await world.advance(1_000)
    const crashedAt = X.node.clock.now()
    a.powerOff()
    expect((await next) - crashedAt).toBeGreaterThan(5_400)
  })

  it('stays with a holder that is slow to register its lease with the peers, however many processes are waiting', async () => {
    const { world, all } = await deployWithCoordinator(8)
    const [holder, ...others] = all
    const lease = await world.during(hold(holder, untilAborted))
    contend(...others)
    const late = vi.spyOn(holder.node.use(Leasing).leases, 'renew').mockResolvedValue()
    world.after(3_000, () => late.mockRestore())
    await world.join()
    await world.advance(12_000)
    expect(lease.signal.aborted).toBe(false)
  })
})
