import { expect, it } from 'vitest'
import { Leasing } from '../../src/leases/leasing.ts'
import { ClaimCopier } from '../../src/leases/switch/claim-copier.ts'
import { anHour, deploy } from './support.ts'

async function withClaims(count: number) {
  const { world, all } = await deploy(1)
  const [voter] = all
  const keys = Array.from({ length: count }, (_, index) => `job ${index}`)
  await Promise.all(keys.map((key) => voter.cluster.claim(key, anHour)))
  return { world, voter }
}

/** Replaces a process that has won claims by one with a distant coordinator. */
async function switchOn(claims: number, roundTripMs: number) {
  const { world, voter } = await withClaims(claims)
  const coordinator = world.coordinator()
  coordinator.disturb(() => ({ delayMs: roundTripMs }))
  const { cluster, node } = await world.join({ coordinator })
  await voter.cluster.leave()
  const isSwitching = () => node.use(Leasing).backend.coordinator?.switch.asksPeers
  return { world, cluster, isSwitching }
}

it('a lock does not wait behind the claims that are being copied to a distant coordinator', async () => {
  const { world, cluster, isSwitching } = await switchOn(300, 300)
  for (let round = 0; round < 10; round++) {
    const since = world.now
    await cluster.lock('free', () => undefined)
    // The grant and the release may each wait for one copy.
    expect(world.now - since).toBeLessThan(4 * 300 + 100)
  }
  expect(isSwitching()).toBe(true)
})

it.each([300, 600])(
  'the copy keeps three connections busy at a round trip of %i ms',
  async (ms) => {
    const { world, cluster, isSwitching } = await switchOn(150, ms)
    await world.advance((1.2 * 150 * ms) / 3)
    expect(isSwitching()).toBe(false)
    expect(await cluster.claim('job 149', anHour)).toBe(false)
  },
)

it('a nearby coordinator without a pool gets 16 copies at once, and no more', async () => {
  const { world, voter } = await withClaims(100)
  const calls = { running: 0, most: 0, done: 0 }
  const claim = async () => {
    calls.most = Math.max(calls.most, ++calls.running)
    await new Promise((resolve) => world.after(20, resolve))
    calls.running--
    calls.done++
  }
  const { peers } = voter.node.use(Leasing)
  new ClaimCopier(voter.node.clock, peers, { claim }, () => undefined).advance()
  await world.advance(200)
  expect(calls).toEqual({ running: 0, most: 16, done: 100 })
})
