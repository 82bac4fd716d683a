import { describe, expect, test } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'

const HOSTS = ['10.0.9.1', '10.0.9.2']
const SEED = `${HOSTS[0]}:7946`
const claim = ({ cluster }) => cluster.claim('job', { ttlMs: 3_600_000 })

/**
 * Starts a process, and resolves as soon as it is ready, which is when a real deploy would
 * continue.
 */
async function ready(deployment, index, join = [SEED], options = {}) {
  const process = deployment.start({ join, ...options }, { host: HOSTS[index] })
  await deployment.during(process.started)
  while (!process.cluster.health().ready) await deployment.advance(10)
  return process
}

describe('In a cluster of two processes where `join` lists only the first (the seed)', () => {
  test.each([
    ['stop', [SEED], {}],
    ['crash', [SEED], {}],
    ['stop', [], {}],
    ['crash', [], {}],
    // Without reconnects, only the leaving process's search can find the new seed.
    ['stop', [SEED], { settings: { reconnectIntervalMs: 0 } }],
    ['crash', [SEED], { settings: { reconnectIntervalMs: 0 } }],
  ])(
    "replicated maps and claimed keys survive a %s of the seed (the seed's `join`: %j, options: %j)",
    { tags: 'slow' },
    async (end, join, options) => {
      await using deployment = new Deployment(1)
      const seed = await ready(deployment, 0, join, options)
      const other = await ready(deployment, 1, [SEED], options)
      await seed.cluster.map('m').set('k', 'real', { acks: 1 })
      expect(await claim(seed)).toBe(true)
      await deployment.advance(1_000)

      await seed[end]()
      await deployment.advance(300)
      const newSeed = await ready(deployment, 0, join, options)
      await other.stop()
      const newOther = await ready(deployment, 1, [SEED], options)

      expect([newSeed, newOther].map(({ cluster }) => cluster.map('m').get('k'))).toEqual([
        'real',
        'real',
      ])
      expect(await claim(newOther)).toBe(false)
    },
  )

  test.each(['stop', 'crash'])(
    'a seed that restarts after a %s has the replicated maps and claimed keys as soon as it is ready',
    { tags: 'slow' },
    async (end) => {
      await using deployment = new Deployment(1)
      const seed = await ready(deployment, 0)
      await ready(deployment, 1)
      await seed.cluster.map('m').set('k', 'real', { acks: 1 })
      expect(await claim(seed)).toBe(true)
      await deployment.advance(1_000)
      await seed[end]()
      await deployment.advance(3_100)
      const newSeed = await ready(deployment, 0)
      expect([newSeed.cluster.map('m').get('k'), await claim(newSeed)]).toEqual(['real', false])
    },
  )

  test.each([62_000, 63_000])(
    'a seed that restarts after %i ms has the replicated maps as soon as it is ready',
    { tags: 'slow' },
    async (awayMs) => {
      await using deployment = new Deployment(1)
      const seed = await ready(deployment, 0)
      await ready(deployment, 1)
      await seed.cluster.map('m').set('k', 'real', { acks: 1 })
      await seed.stop()
      await deployment.advance(awayMs)
      expect((await ready(deployment, 0)).cluster.map('m').get('k')).toBe('real')
    },
  )

  test('the last process to leave hands its state over to a seed that has restarted on another port', async () => {
    await using deployment = new Deployment(1)
    const seed = await ready(deployment, 0, [HOSTS[0]])
    const other = await ready(deployment, 1, [HOSTS[0]])
    await other.cluster.map('m').set('k', 'real')
    await deployment.advance(3_000)
    await seed.stop()
    await deployment.advance(300)
    const newSeed = await ready(deployment, 0, [], { bind: { port: 7947 } })
    expect(newSeed.cluster.map('m').get('k')).toBeUndefined()
    await other.stop()
    expect(newSeed.cluster.map('m').get('k')).toBe('real')
  })

  test('a leaving seed hands its state over to a peer that has restarted without a join address, even if a round trip takes 250 ms', {
    tags: 'slow',
  }, async () => {
    await using deployment = new Deployment(1, 125)
    const seed = await ready(deployment, 0)
    const other = await ready(deployment, 1, [SEED], { name: 'second' })
    await seed.cluster.map('m').set('k', 'real')
    await other.stop()
    await deployment.advance(1_000)
    const heir = await ready(deployment, 1, [], { name: 'second' })
    await seed.stop()
    expect(heir.cluster.map('m').get('k')).toBe('real')
  })

  test('the very first start of the seed takes less than a second', async () => {
    await using deployment = new Deployment(1)
    await ready(deployment, 0)
    expect(deployment.now).toBeLessThan(1_000)
  })

  test('the last process leaves within a second if the seed is gone for good', async () => {
    await using deployment = new Deployment(1)
    const seed = await ready(deployment, 0)
    const other = await ready(deployment, 1)
    await other.cluster.map('m').set('k', 1)
    await seed.stop()
    seed.powerOff()
    await deployment.advance(5_000)
    const startedAt = deployment.now
    await deployment.during(other.node.drain(1_000))
    expect(deployment.now - startedAt).toBeLessThan(1_000)
  })
})

describe('In a cluster where `join` lists two seeds', () => {
  const join = HOSTS.map((host) => `${host}:7946`)

  test.each([2_100, 2_350])(
    "seeds that restart together after %i ms have a third process's maps when they have joined",
    { tags: 'slow' },
    async (awayMs) => {
      await using deployment = new Deployment(1)
      const startSeeds = () => HOSTS.map((host) => deployment.start({ join }, { host }))
      const seeds = startSeeds()
      await deployment.advance(2_000)
      const third = await deployment.join({ join }, { host: '10.0.9.3' })
      await third.cluster.map('m').set('k', 'real')
      for (const seed of seeds) await seed.stop()
      await deployment.advance(awayMs)
      const values = startSeeds().map((seed) =>
        seed.started.then(() => seed.cluster.map('m').get('k')),
      )
      expect(await deployment.during(Promise.all(values))).toEqual(['real', 'real'])
    },
  )

  test('a seed that finds the other one running does not wait to be contacted', async () => {
    await using deployment = new Deployment(1)
    await ready(deployment, 0)
    const startedAt = deployment.now
    await ready(deployment, 1, join)
    expect(deployment.now - startedAt).toBeLessThan(300)
  })
})

describe("When a cluster's last process leaves while a new process runs at a former member's address,", () => {
  async function leaveLast(deployment, startHeir) {
    const last = await ready(deployment, 0)
    const gone = await ready(deployment, 1, [SEED], { name: 'second' })
    await gone.stop()
    await deployment.advance(1_000)
    const heir = await startHeir()
    await heir.cluster.map('m').set('database', 'theirs')
    await deployment.advance(100)
    await last.cluster.map('m').set('database', 'ours')
    await deployment.advance(8_000)
    await last.stop()
    await deployment.advance(1_000)
    return heir.cluster.map('m').get('database')
  }

  test('the new process keeps its own map values if it belongs to a second deployment of the same app', async () => {
    await using deployment = new Deployment(1)
    const join = ['10.0.9.3:7946']
    await deployment.join({ join }, { host: '10.0.9.3' })
    expect(await leaveLast(deployment, () => ready(deployment, 1, join))).toBe('theirs')
  })

  test.each([
    ['stranger', 'theirs'],
    ['second', 'ours'],
  ])(
    'a new process that is named "%s" and has no peers ends up with the map value "%s"',
    { tags: 'slow' },
    async (name, value) => {
      await using deployment = new Deployment(1)
      expect(await leaveLast(deployment, () => ready(deployment, 1, [], { name }))).toBe(value)
    },
  )
})

test('two new processes warn if the only one with the maps crashes while they copy', {
  tags: 'slow',
}, async () => {
  await using deployment = new Deployment(1, 20)
  const source = await deployment.join()
  for (let key = 0; key < 100; key++) {
    await deployment.during(source.cluster.map('m').set(`${key}`, 'x'.repeat(50_000)))
  }
  const newcomers = [deployment.start(), deployment.start()]
  while (source.traffic.bytes < 3_000_000) await deployment.advance(2)
  source.crash()
  await deployment.advance(30_000)
  for (const { warnings } of newcomers) expect(warnings.join()).toContain('Keys may be missing')
})
