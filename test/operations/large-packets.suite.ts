import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { createNetwork, startMember } from '../support/index.ts'

it('a path that drops packets over 1,300 bytes causes a warning about the MTU', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(2))
  const [one, two] = await Promise.all(hosts.map((host) => startMember({ host })))
  await two.run((cluster) => void cluster.topic('t').subscribe(() => undefined))
  await one.run((cluster) => cluster.ready({ members: 2 }))
  const publish = (bytes: number) =>
    one.run((cluster, length) => cluster.topic('t').publish(new Uint8Array(length)), bytes)
  await expect.poll(() => publish(1)).toEqual({ receivers: 1 })
  const rule = 'type filter hook forward priority 0; ip length > 1300 drop;'
  execFileSync('nft', [`table bridge mtu { chain a { ${rule} }; }`])
  await publish(5_000)
  await expect.poll(() => one.output).toMatch(/open and then stall.* MTU/)
})
