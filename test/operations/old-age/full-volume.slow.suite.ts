import { statfsSync } from 'node:fs'
import { expect, it } from 'vitest'
import { buildRelease } from '../../compatibility/upgrade/release.ts'
import { hearsayOf, startAgent } from '../../support/index.ts'
import { Backend } from '../store/clients.ts'
import { mountVolume, resizeVolume } from './volume.ts'

/** 54 MiB of values. With much less, release 0.9 removes the dead values by itself. */
const KEPT = 108
const keyOf = (number: number): string => `/v1/kv/events/${String(number).padStart(6, '0')}`
const valueFor = (number: number): string => String(number).padEnd(512 * 1_024, '.')

/** Writes keys in order and deletes the old ones. Returns the number at which a call first failed. */
async function writeUntil(url: string, first: number, end: number): Promise<number> {
  const backend = new Backend(url)
  for (let number = first; number < end; number++) {
    const put = await backend.send({ method: 'PUT', path: keyOf(number), body: valueFor(number) })
    if (put.status !== 200) return number
    const deleted = await backend.send({ method: 'DELETE', path: keyOf(number - KEPT) })
    if (deleted.status === 507) return number
  }
  return end
}

async function expectKeysBefore(url: string, end: number): Promise<void> {
  const backend = new Backend(url)
  for (let number = end - KEPT; number < end; number++) {
    const { body } = await backend.send({ path: keyOf(number) })
    expect(body === valueFor(number), keyOf(number)).toBe(true)
  }
  expect((await backend.send({ path: keyOf(end - KEPT - 1) })).status).toBe(404)
}

it('an agent serves every key from a volume that release 0.9 has filled, and migrates them once it has the room that it names', async () => {
  const volume = mountVolume(128)
  const flags = ['--name', 'only', '--data-dir', `${volume}/data`, '--kv-max-bytes', '64MiB']
  const hearsay = hearsayOf(await buildRelease('ecd77583'))
  const old = await startAgent(flags, { hearsay })
  const refused = await writeUntil(old.url, 0, 1_000)
  expect(refused).toBeLessThan(1_000)
  await old.kill()
  expect(statfsSync(volume).bavail / statfsSync(volume).blocks).toBeLessThan(0.1)

  const agent = await startAgent(flags)
  await expectKeysBefore(agent.url, refused)
  const refusal = await new Backend(agent.url).send({ method: 'PUT', path: keyOf(refused) })
  expect(refusal.status).toBe(507)
  const neededMiB = Number(/needs (\d+) MiB/.exec(refusal.body)[1])
  resizeVolume(volume, 128 + neededMiB)
  await expect.poll(() => writeUntil(agent.url, refused, refused + 1)).toBe(refused + 1)

  resizeVolume(volume, 128)
  // The current values and these writes together are more than the volume holds.
  const end = refused + 150
  expect(await writeUntil(agent.url, refused + 1, end)).toBe(end)
  expect(await agent.stop()).toBe(0)

  const again = await startAgent(flags)
  await expectKeysBefore(again.url, end)
  expect(again.output).not.toContain('damaged')
})
