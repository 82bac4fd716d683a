// Gossip's goodbye alone frees no lease, so the holder's own word has to get through without a link.
import { expect, it } from 'vitest'
import { createNetwork, startMember } from '../support/index.ts'

it('the lock of a holder that exits behind cut links moves long before its lease ends', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const all = []
  for (const host of hosts)
    all.push(await startMember({ host, env: { HEARSAY_LEASE_MS: '60000' } }))
  await Promise.all(all.map((each) => each.run((cluster) => cluster.ready({ members: 3 }))))
  const [waiter, , holder] = all
  await holder.run(
    (cluster) =>
      new Promise((held) => void cluster.lock('x', () => new Promise(() => held(undefined)))),
  )
  // A firewall drops only what comes in, so it has to stand at the others.
  for (const host of hosts.slice(0, 2)) {
    for (const side of ['sport', 'dport'])
      host.drop(`ip saddr ${hosts[2].address} tcp ${side} 8946`)
  }
  await holder.run(() => void setTimeout(() => process.exit(), 100))
  const next = waiter.run((cluster) => cluster.lock('x', () => 'ran', { timeoutMs: 20_000 }))
  expect(await next).toBe('ran')
})
