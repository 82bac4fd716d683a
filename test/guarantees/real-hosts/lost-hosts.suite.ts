// Claims and locks when a host is cut off or dies, with a coordinator and without one.
import { expect, it } from 'vitest'
import { createNetwork, startMember } from '../../support/index.ts'

const claim = (cluster, key) => cluster.claim(key, { ttlMs: 600_000, timeoutMs: 20_000 })
const codesOf = (cluster) => cluster.health().reasons.map(({ code }) => code)

it('one worker wins each claim when a host with several workers is cut off from the other hosts', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const env = network.sharedFile
  const all = []
  for (const host of [...hosts, ...hosts]) all.push(await startMember({ host, env }))
  await Promise.all(all.map((each) => each.run((cluster) => cluster.ready({ members: 6 }))))
  const [first, second] = all
  expect(await first.run(claim, 'before')).toBe(true)

  network.cut([hosts[0]], hosts.slice(1))
  const results = await Promise.all(all.map((each) => each.run(claim, 'cut')))
  expect(results.filter(Boolean)).toHaveLength(1)
  expect([await first.run(claim, 'here'), await second.run(claim, 'there')]).toEqual([true, true])
  for (const key of ['before', 'here']) expect(await second.run(claim, key)).toBe(false)
})

it('when one of two hosts dies, the other takes over its lock without an operator', async () => {
  const network = await createNetwork()
  const [here, there] = network.publish(network.hosts(2))
  const survivor = await startMember({ host: here, env: network.sharedFile })
  const dead = await startMember({ host: there, env: network.sharedFile })
  await survivor.run((cluster) => cluster.ready({ members: 2 }))
  expect(await dead.run(claim, 'before')).toBe(true)
  await dead.run(
    (cluster) => new Promise((held) => void cluster.lock('x', () => new Promise(() => held(true)))),
  )

  there.unplug()
  dead.signal('SIGKILL')
  expect([await survivor.run(claim, 'after'), await survivor.run(claim, 'before')]).toEqual([
    true,
    false,
  ])
  expect(
    await survivor.run((cluster) => cluster.lock('x', () => 'ran', { timeoutMs: 60_000 })),
  ).toBe('ran')
})

it('without a coordinator, several hosts share maps and stay healthy until they make a claim, which fails', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(2))
  const [one, other] = await Promise.all(hosts.map((host) => startMember({ host })))
  await one.printed('no coordinator, so no claims, locks, singletons or objects')
  await one.run((cluster) => cluster.ready({ members: 2 }))
  await one.run((cluster) => cluster.map('flags').set('on', true))
  await expect.poll(() => other.run((cluster) => cluster.map('flags').get('on'))).toBe(true)
  await expect.poll(() => one.run(codesOf)).toEqual([])

  const refusal = { code: 'ERR_CONFIG', message: expect.stringContaining('HEARSAY_COORDINATOR') }
  await expect(one.run(claim, 'job')).rejects.toMatchObject(refusal)
  await expect(one.run((cluster) => cluster.lock('x', () => 'ran'))).rejects.toMatchObject(refusal)
  expect(await one.run(codesOf)).toEqual(['coordinator-missing'])
  await expect.poll(() => other.run(codesOf)).toEqual([])
})
