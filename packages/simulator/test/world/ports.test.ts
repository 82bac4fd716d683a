import { expect, it, vi } from 'vitest'
import { crash } from '../../src/scenarios/crashes.ts'
import { Run } from '../../src/simulate.ts'

it.each([
  [7_946, 1],
  [7_944, 0],
])('a packet to port %i of a member enters the network %i times', (port, count) => {
  const scenario = {
    ...crash.build({ nodes: 3, profile: 'lan' }),
    steps: [],
    safetyMs: 0,
    livenessMs: 0,
  }
  const run = new Run(scenario, 1, {})
  const { world } = run
  run.run()
  const send = vi.spyOn(world, 'send')
  const [from, to] = world.members
  from.sendPacket(Uint8Array.of(0), to.host, port)
  expect(send).toHaveBeenCalledTimes(count)
})
