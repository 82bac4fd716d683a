import { expect, it, vi } from 'vitest'
import { Memberlist } from '../../src/index.ts'
import { quick } from './quick.ts'
import { VirtualCluster } from './virtual-cluster.ts'

/** Starts a member whose connections come back to it `turns` times, and then go to `other`. */
async function startBehindBalancer(cluster: VirtualCluster, turns: number, other?: Memberlist) {
  const transport = await cluster.network.transport({ host: '10.0.0.9', port: 7946 })
  const dial = transport.dial.bind(transport)
  let left = turns
  vi.spyOn(transport, 'dial').mockImplementation((_, options) =>
    dial(left-- > 0 || other === undefined ? transport.local : other.local, options),
  )
  const list = await Memberlist.create({ ...quick, name: 'new', transport })
  cluster.members.push(list)
  return list
}

it('a join through a load balancer reaches another member after it has met itself', async () => {
  await using cluster = new VirtualCluster()
  const list = await startBehindBalancer(cluster, 3, await cluster.start('old'))
  expect(await cluster.finish(list.join(['10.9.9.9']))).toMatchObject({ joined: 1 })
})

it('a join through a load balancer ends without an error if only this member is behind it', async () => {
  await using cluster = new VirtualCluster()
  const list = await startBehindBalancer(cluster, 0)
  expect(await cluster.finish(list.join(['10.9.9.9']))).toMatchObject({ joined: 0, errors: [] })
})
