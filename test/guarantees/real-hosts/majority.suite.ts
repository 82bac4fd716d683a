// The default vote across hosts: with several workers on each, and when one of two has died.
import { expect, it } from 'vitest'
import {
  createNetwork,
  eventually,
  hearsayOf,
  Process,
  startAgent,
  startMember,
} from '../../support/index.ts'

const PATIENCE_MS = 60_000
const env = { HEARSAY_TOKEN: 'a-token-for-this-test' }
const claim = (cluster, key) => cluster.claim(key, { ttlMs: 600_000, timeoutMs: 20_000 })

it('only the workers of the larger side win claims when a host is cut off', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const all = []
  for (const host of [...hosts, ...hosts]) all.push(await startMember({ host }))
  await Promise.all(all.map((each) => each.run((cluster) => cluster.ready({ members: 6 }))))
  const [first, second, , beside] = all
  expect(await first.run(claim, 'before')).toBe(true)

  network.cut([hosts[0]], hosts.slice(1))
  const results = await Promise.all([first, beside, second].map((each) => each.run(claim, 'cut')))
  expect(results).toEqual([false, false, true])
  expect(await second.run(claim, 'before')).toBe(false)
})

it('`doctor` names the silent process, and `forget` at an agent lets the other go on', async () => {
  const network = await createNetwork()
  const [here, there] = network.publish(network.hosts(2))
  const survivor = await startMember({ host: here })
  const dead = await startMember({ host: there, options: { name: 'dead' } })
  await survivor.run((cluster) => cluster.ready({ members: 2 }))
  expect(await survivor.run(claim, 'before')).toBe(true)
  const [host] = network.hosts(1)
  const agent = await startAgent([], { host, env })
  const hearsay = async (...words: string[]) => {
    const command = new Process([...hearsayOf(), ...words, '--http', agent.http], { env })
    return { exitCode: await command.ended, text: command.lines.join(' ').replaceAll(/\s+/g, ' ') }
  }

  there.unplug()
  dead.signal('SIGKILL')
  await eventually(
    'doctor names the ways out',
    async () => {
      const { text } = await hearsay('doctor', '--output', 'table')
      expect(text).toMatch(/no majority.*split: dead.*start replacements.*hearsay forget dead/)
    },
    PATIENCE_MS,
  )
  // The agent forgets only a member that gossip has declared failed.
  await eventually(
    'the agent forgets it',
    async () => {
      expect((await hearsay('forget', 'dead')).exitCode).toBe(0)
    },
    PATIENCE_MS,
  )
  expect(await survivor.run(claim, 'after')).toBe(true)
  expect(await survivor.run(claim, 'before')).toBe(false)
})
