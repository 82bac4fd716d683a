import { expect, it, vi } from 'vitest'
import { deploy, filterLinks } from '../leases/support.ts'

it('a member that is too old to link stops counting as a process, although a witness reports it', async () => {
  const { world, all } = await deploy(2)
  const [witness, old] = all
  const fresh = world.start()
  // The witness keeps the link that it already has, as a process of the last release would.
  filterLinks(old)
  await world.advance(8_000)
  const joined = () => fresh.node.view.joined.map(({ name }) => name)
  expect(joined()).toContain(old.node.self.name)
  vi.spyOn(fresh.node, 'incompatibility').mockImplementation((name) =>
    name === old.node.self.name ? 'too old' : undefined,
  )
  await world.advance(2_000)
  expect(joined()).toContain(witness.node.self.name)
  expect(joined()).not.toContain(old.node.self.name)
})
