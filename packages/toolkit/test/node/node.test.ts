import { describe, expect, it } from 'vitest'
import { codesOf, deploy, winners } from '../leases/support.ts'

const keys = Array.from({ length: 50 }, (_, index) => `key ${index}`)

describe('a process', () => {
  it('keeps joining while DNS fails, and continues alone with a warning after the timeout', {
    tags: 'slow',
  }, async () => {
    const { world } = await deploy(0)
    world.dns.failure = 'ETIMEOUT'
    const since = world.now
    const lone = await world.join()
    const { cluster } = lone
    const statuses: string[] = []
    cluster.on('health', ({ status }) => statuses.push(status))
    expect(world.now - since).toBeLessThan(5_000)
    expect([cluster.health().ready, cluster.health().status, cluster.owns('key')]).toEqual([
      false,
      'joining',
      false,
    ])
    await world.during(cluster.ready({ members: 1, timeoutMs: 120_000 }))
    expect(world.now - since).toBeCloseTo(60_000, -3)
    expect(await winners([lone], 'job')).toBe(1)
    expect(codesOf(lone)).toContain('bootstrap-timeout')
    expect(lone.warnings).toContainEqual(expect.stringContaining('alone'))
    world.dns.failure = undefined
    await world.advance(20_000)
    expect(await winners([lone], 'next job')).toBe(1)
    await lone.stop()
    expect([...new Set(statuses)].slice(-3)).toEqual(['degraded', 'healthy', 'leaving'])
  })

  it('does not become ready just because it meets another new process, while an address in its join list is timing out', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(1)
    world.partition(all)
    const newcomers = [await world.join(), await world.join()]
    await world.advance(30_000)
    expect(newcomers.map(({ cluster }) => cluster.health().ready)).toEqual([false, false])
    world.heal()
    await world.advance(10_000)
    expect(newcomers.map(({ cluster }) => cluster.health().status)).toEqual(['healthy', 'healthy'])
  })

  it('leaves promptly even if a peer is blocked', async () => {
    const { world, all } = await deploy(2)
    all[1].cluster.topic('news').subscribe(() => undefined)
    await world.advance(100)
    all[1].block(30_000)
    const since = world.now
    await all[0].cluster.topic('news').publish('last')
    await all[0].stop()
    expect(world.now - since).toBeLessThan(3_000)
  })

  it('owns no keys while its event loop is blocked, or while it is leaving and another process can take them', async () => {
    const { world, all } = await deploy(2)
    const owning = () => all.map(({ cluster }) => keys.some((key) => cluster.owns(key)))
    all[0].block(3_000)
    await world.advance(2_900)
    expect(owning()).toEqual([false, true])
    await world.advance(2_000)
    expect(owning()).toEqual([true, true])
    await all[0].node.drain(100)
    expect(owning()).toEqual([false, true])
    await all[1].node.drain(100)
    await world.advance(100)
    expect(owning()).toEqual([true, true])
  })
})

it('the `rebalance` event fires when registering a handler moves keys between processes', async () => {
  const { world, all } = await deploy(2)
  const owners: unknown[] = []
  all[0].cluster.on('rebalance', () =>
    owners.push(all[0].cluster.owner('key', { handles: 'edit' })?.name),
  )
  all[1].cluster.handle('edit', () => 1)
  await world.advance(100)
  expect(owners).toEqual([all[1].name])
})

it('owners() rejects an invalid key, and the error of ask() mentions `minimum` when too few processes are running', async () => {
  const { cluster } = (await deploy(1, { minimum: 2 })).all[0]
  cluster.handle('edit', () => 1)
  expect(() => cluster.owners(7 as never, 2)).toThrow('must be a string')
  await expect(cluster.ask({ owner: 'key' }, 'edit', 1)).rejects.toThrow('`minimum`')
})

it('ask({ any: true }) avoids a process that cannot be reached', { tags: 'slow' }, async () => {
  const { world, all } = await deploy(3)
  for (const { cluster, name } of all.slice(1)) cluster.handle('who', () => name)
  await world.advance(100)
  world.partition([all[0]], [all[1]])
  await world.advance(4_000)
  const answers = await Promise.all(keys.map(() => all[0].cluster.ask({ any: true }, 'who', 1)))
  expect(new Set(answers)).toEqual(new Set([all[2].name]))
})
