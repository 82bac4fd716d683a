// Every feature, flooded on real processes in a heap of 128 MiB.
import { expect, it } from 'vitest'
import { createNetwork, startProgram, until } from '../support/index.ts'
import { features } from './features.mjs'

const HEAP_BYTES = 128 * 2 ** 20
const STEP = 5_000
const MOST_CALLS = 300_000

/** The small process serves. The other has a heap that is 32 times as large. */
async function start(name) {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(2))
  const startOn = (host, bytes) =>
    startProgram(new URL('flooded.mjs', import.meta.url), {
      host,
      args: [name],
      node: [process.execPath, `--max-old-space-size=${bytes / 2 ** 20}`],
    })
  const small = await startOn(hosts[0], HEAP_BYTES)
  const large = await startOn(hosts[1], 32 * HEAP_BYTES)
  await Promise.all([small.call('prepare', true), large.call('prepare', false)])
  return { small, large }
}

/** Floods until something is refused, and then with as many calls again. */
async function floodBeyondLimit(process) {
  let calls = STEP
  while (!(await process.call('flood', STEP)) && calls < MOST_CALLS) calls += STEP
  await process.call('flood', calls)
  return 2 * calls
}

async function expectWithinBudget(small, feature) {
  const { codes, pressure, refused, realBytes, memory } = await small.call('report')
  console.log(`${realBytes >> 20} MiB in use, ${memory.bytes >> 20} MiB counted, ${codes}`)
  expect(codes.length + refused).toBeGreaterThan(0)
  expect(codes.filter((code) => !feature.refusals.includes(code))).toEqual([])
  expect(pressure || refused === 0).toBe(true)
  expect(memory.bytes).toBeLessThanOrEqual(memory.maxBytes)
  // The test keeps a promise and a function for each call, too.
  expect(realBytes).toBeLessThanOrEqual(1.3 * memory.bytes + 12 * 2 ** 20)
}

it.each(Object.entries(features))(
  '%s survive a flood of their own and one from a larger peer, and recover',
  async (name, feature) => {
    const { small, large } = await start(name)
    const calls = await floodBeyondLimit(small)
    await expectWithinBudget(small, feature)
    await large.call('flood', calls)
    await expectWithinBudget(small, feature)
    await Promise.all([small, large].map((each) => each.call('endFlood')))
    for (const each of [small, large]) await until('recovery', () => each.call('isServed'))
  },
)

it('the matrix fails for locks without a cap', async () => {
  const { small } = await start('locks')
  await small.call('removeCaps')
  await expect(floodBeyondLimit(small)).rejects.toThrow(/SIGABRT|heap/)
})
