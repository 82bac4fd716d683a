import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, it } from 'vitest'
import { Channel } from '../../src/adapters/channel/channel.ts'
import { virtualCluster } from '../adapters/virtual.ts'

const request = new AsyncLocalStorage<string>()
const tenants = ['red', 'green', 'blue']

/** Records the context in which each kind of callback ran. */
function recorder() {
  const seen: Record<string, (string | undefined)[]> = {}
  const note = (where: string) => () => {
    seen[where] ??= []
    seen[where].push(request.getStore())
  }
  return { seen, note }
}

it('no listener or handler runs in the async context of the request that triggered it', async () => {
  const { seen, note } = recorder()
  await request.run('first request', async () => {
    const { network, members } = await virtualCluster(2)
    const [here, there] = members
    here.topic('t').subscribe(note('message'))
    here.handle('h', note('handler'))
    here.map('m').on('change', note('map'))
    here.presence('p').on('change', note('presence'))
    here.on('leave', note('member'))
    here.on('rebalance', note('rebalance'))
    new Channel(here, 'c').subscribe(note('adapter'))
    await network.advance(100)
    const work = (tenant: string) =>
      Promise.all(
        members.flatMap((each) => {
          each.presence('p').track(tenant + each.self.name, {})
          void new Channel(each, 'c').send({ tenant }, { self: true })
          return [
            each.topic('t').publish(tenant),
            each.ask(here.self, 'h', tenant),
            each.map('m').set(tenant + each.self.name, 1),
          ]
        }),
      )
    await Promise.all(tenants.map((tenant) => request.run(tenant, work, tenant)))
    await network.advance(500)
    await there.leave()
    await network.advance(500)
  })
  for (const where of ['message', 'handler', 'map', 'adapter']) {
    expect(seen[where], where).toEqual(Array(6).fill(undefined))
  }
  expect(new Set([...seen.presence, ...seen.member, ...seen.rebalance])).toEqual(
    new Set([undefined]),
  )
})

it('an async context that a listener enters does not leak into the next message', async () => {
  const { members } = await virtualCluster(1)
  const topic = members[0].topic<string>('t')
  const seen = []
  topic.subscribe((tenant) => {
    seen.push(request.getStore())
    request.enterWith(tenant)
  })
  await Promise.all(tenants.map((tenant) => topic.publish(tenant)))
  expect(seen).toEqual([undefined, undefined, undefined])
})

it("the callback of a lock runs in its caller's async context", async () => {
  const { members } = await virtualCluster(2)
  const locked = (tenant: string) =>
    request.run(tenant, () => members[1].lock('l', () => request.getStore()))
  expect(await Promise.all(tenants.map(locked))).toEqual(tenants)
})

it('detached() drops the async context even if its module was loaded inside a request', async () => {
  // The query string loads a fresh copy of the module, because test files share their modules.
  const load = () => import('../../../memberlist/src/context.ts?copy')
  const { attached, detached } = await request.run('first request', load)
  const read = () => request.getStore()
  expect(request.run('red', () => detached(read))).toBeUndefined()
  expect(request.run('red', request.run('green', attached, read))).toBe('green')
})
