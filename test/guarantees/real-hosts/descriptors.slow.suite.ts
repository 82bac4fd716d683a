import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { createNetwork, startMember } from '../../support/index.ts'

const limitDescriptors = ({ child }, count) =>
  execFileSync('prlimit', [`--pid=${child.pid}`, `--nofile=${count}:`])
const reasonsOf = (member) => () =>
  member.run((cluster) => JSON.stringify(cluster.health().reasons))

it('a lone process names its lack of file descriptors, and is found once it has them again', async () => {
  const network = await createNetwork()
  const [one, two] = network.publish(network.hosts(2))
  const env = network.sharedDefaultFile
  const first = await startMember({ host: one, env })
  expect(await first.run((cluster) => cluster.claim('job', { ttlMs: 600_000 }))).toBe(true)
  limitDescriptors(first, 3)
  await expect.poll(reasonsOf(first)).toContain('no free file descriptor')
  limitDescriptors(first, 1_024)
  const second = await startMember({ host: two, env })
  await second.run((cluster) => cluster.ready({ members: 2 }))
  expect(await second.run((cluster) => cluster.claim('job', { ttlMs: 600_000 }))).toBe(false)
})

it('a process without file descriptors does not blame the firewall for a missing link', async () => {
  const network = await createNetwork()
  const [one, two, three] = network.hosts(3)
  network.publish([one])
  await startMember({ host: one })
  const starved = await startMember({ host: two })
  limitDescriptors(starved, 3)
  await startMember({ host: three })
  await expect.poll(reasonsOf(starved)).toMatch(/No link to .* no free file descriptor/)
  await expect.poll(() => starved.output).toMatch(/No link to .* no free file descriptor/)
  expect(starved.output).not.toContain('firewall')
  limitDescriptors(starved, 1_024)
  await expect.poll(reasonsOf(starved)).toBe('[]')
})
