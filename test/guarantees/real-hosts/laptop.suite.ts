import { expect, it } from 'vitest'
import { createNetwork, eventually, type Member, startMember } from '../../support/index.ts'

/** With a key, but without a join address. */
const env = { HEARSAY_JOIN: '' }

async function expectHosts(members: Member[], hosts: string[]): Promise<void> {
  for (const member of members) {
    await eventually(`the members are at ${hosts.join()}`, async () => {
      const known = await member.run((cluster) => cluster.members.map(({ host }) => host))
      expect(known.sort()).toEqual(hosts)
    })
  }
}

it('processes on one machine follow a change of its address, and can then be joined from outside', async () => {
  const network = await createNetwork()
  const [host, outside] = network.hosts(2)
  const local = await Promise.all([startMember({ host, env }), startMember({ host, env })])
  await expectHosts(local, [host.address, host.address])

  host.shell('ip address flush dev eth0')
  await expectHosts(local, ['127.0.0.1', '127.0.0.1'])
  const address = `${host.address}0`
  host.shell(`ip address add ${address}/16 dev eth0`)
  await expectHosts(local, [address, address])
  expect(local.flatMap(({ events }) => events.filter(({ type }) => type === 'fail'))).toEqual([])

  const visitor = await startMember({ host: outside, env: { HEARSAY_JOIN: address } })
  await expectHosts([...local, visitor], [address, address, outside.address])
})
