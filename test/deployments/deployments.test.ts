import { afterEach, describe, expect, it, vi } from 'vitest'
import { Deployment } from '../../packages/toolkit/src/testing/deployment.ts'
import { checkers } from './checkers/all.ts'
import { Fleet } from './fleet.ts'
import { runSeed } from './run.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

const plan = {
  size: 3,
  most: 3,
  minimum: 1,
  dnsLagMs: 0,
  dnsOutageMs: 0,
  hasKey: false,
  hasWrongClocks: false,
  keeps: 'nothing',
  episodes: [],
}

/** Breaks each feature in the way that its checker should notice. */
function sabotage(cluster) {
  const replace = (object, method, by) => vi.spyOn(object, method).mockImplementation(by)
  const lease = { signal: new AbortController().signal }
  replace(cluster, 'claim', (key) => Promise.resolve(key.startsWith('job')))
  replace(cluster, 'singleton', (_name, run) => run(lease))
  replace(cluster, 'lock', () => new Promise(() => undefined))
  replace(cluster, 'ask', () => Promise.resolve(0))
  replace(cluster, 'health', () => ({ ready: true, status: 'degraded', reasons: [] }))
  replace(cluster, 'limiter', () => ({ take: () => Promise.resolve({ allowed: true }) }))
  replace(cluster.topic('news'), 'publish', () => Promise.resolve())
  replace(cluster.presence('room'), 'track', () => undefined)
  const local = new Map([[cluster.self.name, 1]])
  replace(cluster, 'map', () => local)
}

describe('random deployments', () => {
  it.each([3, 5])('keep every promise with seed %i', async (seed) => {
    expect((await runSeed(seed)).violations).toEqual([])
  })

  it('replay exactly', async () => {
    expect(await runSeed(2)).toEqual({ ...(await runSeed(2)), violations: [] })
  })

  it('fail at every checker when the features are broken', async () => {
    const { start } = Deployment.prototype
    vi.spyOn(Deployment.prototype, 'start').mockImplementation(function (...given) {
      const process = start.apply(this, given)
      void process.started.then(() => sabotage(process.cluster))
      return process
    })
    const { violations } = await runSeed(1, plan)
    const expected = Object.keys(checkers).filter((name) => name !== 'failover')
    expect(violations.map((text) => text.split(':')[0]).sort()).toEqual(expected.sort())
  })

  it('fail when no singleton takes over', async () => {
    const fleet = new Fleet(1, plan)
    const fail = vi.fn()
    checkers.failover({ fleet, fail })
    fleet.emit('failover', [], 10_000)
    await fleet.world.advance(10_000)
    expect(fail).toHaveBeenCalledOnce()
  })
})
