import { expect, it } from 'vitest'
import { createNetwork, startAgent, startMember } from '../../support/index.ts'

it('a process joins the only live member even if 64 unresponsive addresses come before it in the join list', async () => {
  const network = await createNetwork()
  const [seed, one, other, silent] = network.hosts(4)
  network.cut([silent], [one, other])
  const stale = Array.from({ length: 64 }, (_, index) => `${silent.address}:${8_000 + index}`)
  const env = { HEARSAY_JOIN: [...stale, seed.address].join() }
  await startMember({ host: seed, env: { HEARSAY_JOIN: seed.address } })

  const member = await startMember({ host: one, env })
  // Sixteen at a time, the list would take 40 s.
  await member.run((cluster) => cluster.ready({ members: 2, timeoutMs: 9_000 }))
  expect(await member.run((cluster) => cluster.members.length)).toBe(2)

  const agent = await startAgent(['--require-join', '--http', '127.0.0.1:0'], { host: other, env })
  expect(await agent.event({ event: 'joined' })).toMatchObject({ reached: 1 })
})
