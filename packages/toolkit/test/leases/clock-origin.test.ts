// @module-tag slow
// @module-tag all-only
import { expect, it } from 'vitest'
import { CLOCK_ORIGINS } from '../../../../test/support/clock-origins.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { codesOf, Runs, winners } from './support.ts'

/** What is decided among four processes, through a block, a cut, a crash and a goodbye. */
async function outcomeFrom(clockOriginMs: number) {
  await using world = new Deployment(1)
  const runs = new Runs()
  const join = async () => {
    const process = await world.join({}, { clockOriginMs })
    runs.add(process)
    return process
  }
  const [a, b, c, d] = [await join(), await join(), await join(), await join()]
  await a.cluster.map('settings').set('colour', 'blue')
  const faults: (() => unknown)[] = [
    () => {},
    () => b.block(3_000),
    () => world.partition([a], [b, c, d]),
    () => world.heal(),
    () => b.crash(),
    () => c.cluster.leave(),
  ]
  const steps = []
  for (const [index, fault] of faults.entries()) {
    await fault()
    await world.advance(15_000)
    steps.push({
      winners: await world.during(winners([d, d], `job ${index}`)),
      locked: await world.during(d.cluster.lock('file', () => true)),
      running: runs.running.length,
      health: [a, d].map(codesOf),
    })
  }
  return { steps, overlaps: runs.overlaps, colour: d.cluster.map('settings').get('colour') }
}

it.each(CLOCK_ORIGINS)(
  'claims and leases are decided alike if clocks start at %d',
  async (originMs) => {
    const expected = await outcomeFrom(0)
    expect(expected.steps.map((step) => step.winners)).toEqual([1, 1, 1, 1, 1, 1])
    expect(await outcomeFrom(originMs)).toEqual(expected)
  },
)
