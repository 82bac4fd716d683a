// The flood of the load matrix, on real processes in a heap of 128 MiB.
import { join } from 'node:path'
import { expect } from 'vitest'
import { createNetwork, installNpm, startProgram, until } from '../../support/index.ts'
import { adapters } from './adapters.mjs'
import { features } from './features.mjs'

const HEAP_BYTES = 128 * 2 ** 20
const STEP = 5_000
const MOST_CALLS = 300_000
const described = { ...features, ...adapters }

/** CI floods these, which fill the shares for messages and leases. */
const IN_CI = ['topics', 'locks']

export const flooded = (isSlow: boolean) =>
  Object.keys(described).filter((name) => IN_CI.includes(name) !== isSlow)

/** The small process serves. The other has a heap that is 32 times as large. */
export async function start(name) {
  const { needs } = described[name]
  const folder = needs && (await installNpm(`load-${name}`, needs, '--omit=optional'))
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(2))
  const startOn = (host, bytes) =>
    startProgram(new URL('flooded.mjs', import.meta.url), {
      host,
      args: [name],
      env: { ...network.sharedFile, NODE_PATH: folder && join(folder, 'node_modules') },
      node: [process.execPath, `--max-old-space-size=${bytes / 2 ** 20}`],
    })
  const small = await startOn(hosts[0], HEAP_BYTES)
  const large = await startOn(hosts[1], 32 * HEAP_BYTES)
  await Promise.all([small.call('prepare', true), large.call('prepare', false)])
  return { small, large }
}

/** Floods until something is refused, and then with as many calls again. */
export async function floodBeyondLimit(process, mostCalls = MOST_CALLS) {
  let calls = STEP
  while (!(await process.call('flood', STEP)) && calls < mostCalls) calls += STEP
  await process.call('flood', calls)
  return 2 * calls
}

async function expectWithinBudget(small, feature) {
  const { codes, pressure, refused, realBytes, memory } = await small.call('report')
  console.log(`${realBytes >> 20} MiB in use, ${memory.bytes >> 20} MiB counted, ${codes}`)
  if (feature.endless === undefined) expect(codes.length + refused).toBeGreaterThan(0)
  expect(codes.filter((code) => !feature.refusals.includes(code))).toEqual([])
  expect(pressure || refused === 0).toBe(true)
  expect(memory.bytes).toBeLessThanOrEqual(memory.maxBytes)
  // The test keeps a promise and a function for each call, too.
  expect(realBytes).toBeLessThanOrEqual(1.3 * memory.bytes + 12 * 2 ** 20)
  if (feature.load === undefined) return
  expect(memory.bytes).toBeLessThanOrEqual(2 * realBytes + 2 ** 20)
  expect(memory.shares.maps.bytes).toBe(0)
}

export async function survivesFlood(name) {
  const feature = described[name]
  const { small, large } = await start(name)
  const calls = await floodBeyondLimit(small, feature.endless && feature.endless / 2)
  await expectWithinBudget(small, feature)
  await large.call('flood', calls)
  await expectWithinBudget(small, feature)
  if (feature.excused?.full !== undefined) {
    await small.call('floodWhileFull')
    expect((await small.call('report')).codes).toEqual([])
  }
  await Promise.all([small, large].map((each) => each.call('endFlood')))
  for (const each of [small, large]) await until('recovery', () => each.call('isServed'))
}
