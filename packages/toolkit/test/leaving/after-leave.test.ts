import { expect, it } from 'vitest'
import { Channel } from '../../src/adapters/channel/channel.ts'
import { ExpressStore } from '../../src/adapters/rate-limit.ts'
import { type Cluster, joinCluster } from '../../src/index.ts'
import { virtualCluster } from '../adapters/virtual.ts'

const nothing = () => undefined
const calls: Record<string, (cluster: Cluster) => unknown> = {
  publish: (cluster) => cluster.topic('t').publish(1),
  subscribe: (cluster) => cluster.topic('t').subscribe(nothing),
  handle: (cluster) => cluster.handle('h', nothing),
  ask: (cluster) => cluster.ask({ any: true }, 'h', 1),
  ready: (cluster) => cluster.ready({ members: 1 }),
  lock: (cluster) => cluster.lock('l', nothing),
  singleton: (cluster) => cluster.singleton('s', nothing),
  track: (cluster) => cluster.presence('p').track('key', 1),
  set: (cluster) => cluster.map('m').set('key', 1),
  take: (cluster) => cluster.limiter('l', { limit: 1, windowMs: 1 }).take('key'),
  increment: (cluster) => new ExpressStore('api', { cluster }).increment('key'),
}

it.each([1, 2])(
  'every call rejects with ERR_CLOSED after the process has left a cluster of %i',
  async (size) => {
    const { members, warnings } = await virtualCluster(size)
    const [cluster] = members
    await cluster.leave()
    for (const [name, call] of Object.entries(calls)) {
      await expect((async () => await call(cluster))(), name).rejects.toMatchObject({
        code: 'ERR_CLOSED',
      })
    }
    expect([...'abcdefgh'].filter((key) => cluster.owns(key))).toEqual([])
    const channel = new Channel(cluster, 'c')
    channel.subscribe(nothing)
    void channel.send({})
    void channel.send({})
    expect(warnings).toEqual([expect.stringContaining('did not reach the other processes')])
  },
)

it('an adapter does not rejoin after leave(), but uses the cluster of a new joinCluster call', async () => {
  const options = { app: 'test', thread: false, logger: false, join: [] } as const
  const store = new ExpressStore('api')
  await (await joinCluster(options)).leave()
  await expect(store.increment('key')).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  await using _again = await joinCluster(options)
  expect(await store.increment('key')).toMatchObject({ totalHits: 1 })
})

it('an adapter retries a failed join with the original options, not with the defaults', async () => {
  await expect(joinCluster({ key: 'short' })).rejects.toMatchObject({ code: 'ERR_KEY' })
  await expect(new ExpressStore('api').increment('key')).rejects.toMatchObject({ code: 'ERR_KEY' })
})
