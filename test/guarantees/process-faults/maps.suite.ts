import { execFileSync } from 'node:child_process'
import { open } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { createNetwork, startMember, temporaryFolder } from '../../support/index.ts'

async function startThree() {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const members = []
  for (const host of hosts) members.push(await startMember({ host, env: network.sharedFile }))
  const meet = (cluster) => cluster.ready({ members: 3, timeoutMs: 60_000 })
  await Promise.all(members.map((each) => each.run(meet)))
  return members
}

it("a process sees the previous lock holder's map write when it takes the lock, even if it was blocked during the release", async () => {
  const [writer, , blocked] = await startThree()
  // It reads from a pipe, so that the block lasts until the release is done.
  const gate = `${temporaryFolder()}/gate`
  execFileSync('mkfifo', [gate])
  for (const round of [1, 2, 3]) {
    const reading = blocked.run(async (cluster, path) => {
      const { readFileSync } = await import('node:fs')
      readFileSync(path)
      return cluster.lock('seats', () => cluster.map('seats').get('plan')?.round)
    }, gate)
    const pipe = await open(gate, 'w')
    await writer.run((cluster, number) => {
      const plan = { round: number, seats: 'x'.repeat(1_000_000) }
      return cluster.lock('seats', () => cluster.map('seats').set('plan', plan, { acks: 0 }))
    }, round)
    await pipe.close()
    expect(await reading).toBe(round)
  }
  expect(writer.stderr + blocked.stderr).not.toContain('older values')
})
