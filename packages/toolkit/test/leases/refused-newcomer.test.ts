import { describe, expect, it } from 'vitest'
import type { Lease } from '../../src/index.ts'
import type { Deployment } from '../../src/testing/deployment.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { anHour, deploy, Runs, untilAborted, winners } from './support.ts'

const OUTAGE_MS = 4_950

/** A firewall rejects new connections to these processes, for just under 5 s. */
function reject(world: Deployment, all: readonly VirtualProcess[]) {
  for (const { machine } of all) machine.rejects = 'streams'
  world.after(OUTAGE_MS, () => {
    for (const { machine } of all) machine.rejects = undefined
  })
}

/** Starts a process whose list has itself, and a host on which no process runs. */
async function startFirst() {
  const { world, all } = await deploy(1)
  all[0].crash()
  const join = [`${all[0].machine.host}:7946`, '10.0.9.9:7946']
  const startedAt = world.now
  const first = await world.join({ join }, { host: '10.0.9.9' })
  return { world, first, join, dead: all[0].machine.host, elapsedMs: () => world.now - startedAt }
}

describe('a new process whose connections to the running processes are refused for under 5 s', () => {
  it.each([1, 3])(
    'wins no claim, lock or singleton that a cluster of %i already holds',
    { tags: 'slow' },
    async (size) => {
      const { world, all } = await deploy(size)
      const runs = new Runs()
      for (const each of all) runs.add(each)
      await new Promise((got) => void all[0].cluster.lock('x', () => new Promise(() => got(0))))
      expect(await winners(all, 'old')).toBe(1)
      reject(world, all)
      const newcomer = await world.join({}, { clockRate: 1.02 })
      const { cluster } = newcomer
      runs.add(newcomer)
      const results = await Promise.all([
        cluster.claim('old', anHour),
        cluster.claim('new', anHour),
        cluster.lock('x', () => 'held', { ifAvailable: true }),
      ])
      await world.advance(10_000)
      expect(results).toEqual([false, true, undefined])
      expect([runs.started.length, runs.running.length]).toEqual([1, 1])
    },
  )

  it('does not let a second new process win an existing claim when the second process knows only the address of the first', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(2)
    expect(await winners(all, 'old')).toBe(1)
    reject(world, all)
    const first = await world.join()
    const second = await world.join({ join: [`${first.machine.host}:7946`] }, { dnsLagMs: 9_000 })
    expect(await winners([first, second], 'old')).toBe(0)
    expect(second.cluster.stats().claims).toMatchObject({ lost: 1, undecided: 0 })
  })

  it('finds the running processes on their fallback ports, even if it has met another new process', {
    tags: 'slow',
  }, async () => {
    const { world } = await deploy(0)
    const old = await world.join({ bind: { port: 7948 }, join: [] })
    const neighbour = { join: [old.machine.host, '10.0.9.8:7946', '10.0.9.9:7946'] }
    expect(await winners([old], 'old')).toBe(1)
    reject(world, [old])
    const pair = ['10.0.9.8', '10.0.9.9'].map((host) => world.start(neighbour, { host }))
    await world.during(Promise.all(pair.map(({ started }) => started)))
    expect(await winners(pair, 'old')).toBe(0)
  })
})

it.each([0, 7_000])(
  'when a lock holder is unreachable and `minimum` is set, new processes get the lock only after that holder has been aborted (DNS lags by %i ms)',
  { tags: 'slow' },
  async (dnsLagMs) => {
    const options = { minimum: 2, leaseMs: 20_000 }
    const { world, all } = await deploy(2, options)
    const lease = await new Promise<Lease>((got) => {
      const hold = (held: Lease) => [got(held), untilAborted(held)][1]
      all[0].cluster.lock('x', hold).catch(() => undefined)
    })
    all[0].machine.rejects = 'all'
    world.defaultStore.cut([all[0].runtime])
    all[1].crash()
    const [{ cluster }] = [1, 2].map(() => world.start(options, { dnsLagMs }))
    await world.advance(1_000)
    expect(await cluster.lock('x', () => lease.signal.aborted)).toBe(true)
  },
)

describe('the first process of a cluster, whose join list contains an address that refuses connections,', () => {
  it('is ready within a second, and becomes the owner of keys', async () => {
    const { first, elapsedMs } = await startFirst()
    expect(elapsedMs()).toBeLessThan(1_000)
    expect(first.cluster.health()).toMatchObject({ ready: true, status: 'healthy' })
    expect(first.cluster.owner('key')?.name).toBe(first.name)
  })

  it('decides claims and locks at once', async () => {
    const { first, elapsedMs } = await startFirst()
    const { cluster } = first
    const results = await Promise.all([
      cluster.claim('brief', { ttlMs: 1_000 }),
      cluster.claim('impatient', { ...anHour, timeoutMs: 1_000 }),
      cluster.lock('x', () => true, { timeoutMs: 1_000 }),
      cluster.lock('y', () => true, { ifAvailable: true }),
      new Promise((started) => cluster.singleton('z', () => started(true))),
    ])
    expect([results, first.warnings]).toEqual([[true, true, true, true, true], []])
    expect(elapsedMs()).toBeLessThan(2_000)
  })

  it('shares its claims with a process that starts at that address', async () => {
    const { world, first, join, dead, elapsedMs } = await startFirst()
    const second = await world.join({ join }, { host: dead })
    expect(await winners([first, second], 'job')).toBe(1)
    expect(elapsedMs()).toBeLessThan(2_000)
  })

  it('decides claims at once if it has a coordinator that the application has used before', async () => {
    const { world } = await deploy(0)
    const coordinator = world.coordinator()
    const former = await world.join({ coordinator }, { dnsLagMs: 3_000 })
    await world.advance(5_000)
    former.crash()
    const startedAt = world.now
    const { cluster } = await world.join({ coordinator })
    expect(await cluster.claim('job', anHour)).toBe(true)
    expect(world.now - startedAt).toBeLessThan(1_000)
  })
})
