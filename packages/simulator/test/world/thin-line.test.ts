// @module-tag simulation
// @module-tag all-only
import { expect, it } from 'vitest'
import { crash } from '../../src/scenarios/crashes.ts'
import { Run } from '../../src/simulate.ts'

it.each([
  [50, 400, 64],
  [100, 0, 64],
  [30, 400, 32],
])(
  'one of %i members, with %i bytes of metadata and an uplink of %i kbit/s, is quiet again after a pause',
  (nodes, bytes, kbitPerSecond) => {
    // Simulated streams do not wait for the line, so a ping over TCP would hide that it is full.
    const base = crash.build({ nodes, profile: 'lan', settings: { disableTcpPings: true } })
    const steps = [
      { at: 0, do: 'update-meta', who: [5], bytes },
      { at: 30_000, do: 'pause', who: [5], forMs: 4_000 },
    ] as const
    const scenario = { ...base, steps, safetyMs: 35_000, livenessMs: 155_000, checkers: ['quiet'] }
    const run = new Run(scenario, 1, {})
    const { world } = run
    world.after(20_000, () => world.network.throttle(5, { kbitPerSecond }, { kbitPerSecond: 1e5 }))
    expect(run.run().violations).toEqual([])
    expect(world.members[5].running.statistics().protocol.refutations).toBeGreaterThan(0)
  },
)
