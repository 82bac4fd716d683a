import { expect, it } from 'vitest'
import { createNetwork, startMember } from '../../support/index.ts'

const read = (cluster) => cluster.map('m').get('k')
const claim = (cluster) => cluster.claim('job', { ttlMs: 3_600_000, timeoutMs: 60_000 })

it.for(['SIGTERM', 'SIGKILL'] as const)(
  'two processes keep their maps and claims through a rolling restart that stops the seed process with %s',
  async (signal) => {
    const network = await createNetwork()
    const [first, second] = network.hosts(2)
    const env = { ...network.sharedDefaultFile, HEARSAY_JOIN: first.address }
    const start = async (host) => {
      const member = await startMember({ host, env })
      await expect.poll(() => member.run((cluster) => cluster.health().ready)).toBe(true)
      return member
    }
    const [seed, other] = [await start(first), await start(second)]
    await seed.run((cluster) => cluster.map('m').set('k', 'real', { acks: 1, timeoutMs: 30_000 }))
    expect(await other.run(claim)).toBe(true)

    await seed.stop(signal)
    const newSeed = await start(first)
    await other.stop()
    const newOther = await start(second)

    expect([await newSeed.run(read), await newOther.run(read)]).toEqual(['real', 'real'])
    expect(await newOther.run(claim)).toBe(false)
  },
)
