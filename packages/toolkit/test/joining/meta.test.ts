import { expect, it } from 'vitest'
import { deploy } from '../leases/support.ts'

it('a URL and a Temporal value in the option meta reach the other members as text', async () => {
  const meta = { url: new URL('http://web.test/'), since: Temporal.PlainDate.from('2027-01-09') }
  const { all } = await deploy(2, { meta })
  const peer = all[0].cluster.members.find(({ name }) => name === all[1].name)
  expect(peer.meta).toEqual({ url: 'http://web.test/', since: '2027-01-09' })
})

it.each([new Date(0), 1n, new Uint8Array(1)])('the option meta refuses %o', async (value) => {
  await expect(deploy(1, { meta: { value } })).rejects.toMatchObject({ code: 'ERR_CONFIG' })
})
