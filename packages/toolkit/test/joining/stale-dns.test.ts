import { describe, expect, test } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'

/** Stops a process and powers off its machine, while DNS keeps listing its address. */
async function afterReplacement(deployment, options) {
  const old = await deployment.join(options)
  await deployment.advance(2_000)
  old.runtime.onStopped = () => undefined
  await old.stop()
  old.powerOff()
}

describe('When DNS is out of date,', () => {
  test.each([
    ['lists a dead address', undefined, 10_500],
    ['does not know the name', 'ENOTFOUND', 6_500],
    ['does not answer', 'ETIMEOUT', 10_500],
  ])(
    "processes become ready by using the coordinator's list of processes, even if DNS %s",
    { tags: 'slow' },
    async (_, failure, readyMs) => {
      await using deployment = new Deployment(1)
      const coordinator = deployment.coordinator()
      await afterReplacement(deployment, { coordinator })
      deployment.dns.failure = failure
      const processes = [deployment.start({ coordinator }), deployment.start({ coordinator })]
      await deployment.advance(readyMs)
      expect(processes.map(({ cluster }) => cluster.health().ready)).toEqual([true, true])
      await deployment.advance(15_000)
      expect(processes.flatMap(({ warnings }) => warnings).join()).not.toContain('firewall')
    },
  )

  test('a process that has no coordinator waits, and warns that the processes listed in DNS may have ended', async () => {
    await using deployment = new Deployment(1)
    await afterReplacement(deployment, {})
    const { cluster, warnings } = deployment.start()
    await deployment.advance(12_000)
    expect(cluster.health().ready).toBe(false)
    expect(warnings.join()).toContain('If their processes have ended')
  })
})

describe("A new process that has read the coordinator's list of processes still does not become ready", () => {
  test('while another process may be running without the coordinator', async () => {
    await using deployment = new Deployment(1)
    deployment.partition([await deployment.join()])
    const { cluster } = deployment.start({ coordinator: deployment.coordinator() })
    await deployment.advance(12_000)
    expect(cluster.health().ready).toBe(false)
  })

  test.each([5_000, 15_000])(
    'while a slow DNS lookup (%i ms) may still find the only process that has the replicated maps',
    { tags: 'slow' },
    async (delayMs) => {
      await using deployment = new Deployment(1)
      const coordinator = deployment.coordinator()
      const unlisted = await deployment.join({ coordinator, join: [] })
      await afterReplacement(deployment, { coordinator })
      await unlisted.cluster.map('m').set('k', 'real')
      await deployment.advance(2_000)
      deployment.dns.delayMs = delayMs
      const { cluster } = await deployment.join({ coordinator })
      while (!cluster.health().ready) await deployment.advance(10)
      expect(cluster.map('m').get('k')).toBe('real')
    },
  )

  test('while an address on that list does not answer', async () => {
    await using deployment = new Deployment(1)
    const coordinator = deployment.coordinator()
    const first = await deployment.join({ coordinator })
    await deployment.advance(2_000)
    deployment.partition([first])
    const { cluster } = deployment.start({ coordinator })
    await deployment.advance(12_000)
    expect(cluster.health().ready).toBe(false)
  })
})
