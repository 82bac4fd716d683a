import { expect, it } from 'vitest'
import { MemberHost } from '../src/runtime/member/host.ts'
import { deploy } from './leases/support.ts'

it('a stuck member that has begun to leave ignores a late answer of the application', async () => {
  const { world, all } = await deploy(1)
  const host = new MemberHost(() => undefined, true, undefined, all[0].runtime.hostEnvironment())
  const request = { name: 'late', hosts: ['0.0.0.0'], otherThan: [], label: 'other', keys: [] }
  await world.during(host.hear({ type: 'open', request: { ...request, settings: {} } }))
  await host.hear({ type: 'take-links', port: 9_000 })
  await world.advance(5_000)
  await world.during(host.hear({ type: 'leave' }))
  await expect(host.hear({ type: 'here' })).resolves.toBeUndefined()
})
