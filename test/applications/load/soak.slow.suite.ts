// Run this with `npm run soak`. SOAK_MINUTES sets the duration.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { createNetwork, startProgram } from '../../support/index.ts'

const MINUTES = Number(process.env.SOAK_MINUTES ?? 9)
/** The variation between two samples that the compiler and work in progress can cause. */
const NOISE_BYTES = 2 ** 20
const NOISE_DESCRIPTORS = 2

it(`memory usage does not grow in a ${MINUTES}-minute test that keeps using new names and replaces a process every minute`, {
  timeout: (2 * MINUTES + 10) * 60_000,
}, async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const node = [process.execPath, '--max-old-space-size=128']
  const start = (host) =>
    startProgram(new URL('soaked.mjs', import.meta.url), { host, node, env: network.sharedFile })
  const [survivor, ...others] = await Promise.all(hosts.map(start))
  const samples = []
  for (let minute = 1; minute <= MINUTES; minute++) {
    const index = minute % 2
    await (minute % 4 < 2 ? others[index].kill() : others[index].stop())
    others[index] = await start(hosts[1 + index])
    await sleep(55_000)
    const { bytes, cachedBytes, descriptors, served } = await survivor.call('sample')
    console.log(
      `minute ${minute}: ${bytes >> 10} KiB, ${cachedBytes >> 10} KiB of them in bounded caches; ${descriptors} descriptors`,
    )
    const idle = Object.keys(served).filter(
      (kind) => served[kind] <= (samples.at(-1)?.served[kind] ?? 0),
    )
    expect(idle).toEqual([])
    samples.push({ bytes: bytes - cachedBytes, descriptors, served })
  }
  const third = Math.floor(MINUTES / 3)
  const [middle, last] = [samples.slice(-2 * third, -third), samples.slice(-third)]
  const least = (some, field) => Math.min(...some.map((sample) => sample[field]))
  expect(least(last, 'bytes') - least(middle, 'bytes')).toBeLessThan(NOISE_BYTES)
  expect(least(last, 'descriptors') - least(middle, 'descriptors')).toBeLessThanOrEqual(
    NOISE_DESCRIPTORS,
  )
})
