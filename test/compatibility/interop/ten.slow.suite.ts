import assert from 'node:assert/strict'
import { eventually } from '../../support/index.ts'
import { clusterTest } from './support/cluster.ts'
import { crashDeadlineMs } from './support/formulas.ts'
import { ALL } from './support/kinds.ts'

// Twice the pace of the LAN settings.
const settings = {
  probeIntervalMs: 500,
  probeTimeoutMs: 250,
  gossipIntervalMs: 100,
  suspicionMultiplier: 4,
  suspicionMaxTimeoutMultiplier: 2,
  pushPullIntervalMs: 3_000,
  reconnectIntervalMs: 1_000,
}
const CALM_MS = 20_000

clusterTest(
  'ten members of all Go releases and ours converge, stay stable for 20 s, and spread an update and a crash',
  async (cluster) => {
    cluster.settings = settings
    cluster.expectFailures()
    const kinds = [...ALL, ...Array(5 - ALL.length).fill('v0.7.0'), ...Array(5).fill('node')]
    const members = await Promise.all(
      kinds.map((kind, index) => cluster.member(kind, `m${index}`, { meta: `meta of m${index}` })),
    )
    // All at once, over seeds of both kinds.
    const seeds = [members[0], members[9]]
    await Promise.all(
      members.slice(1, 9).map((member, index) => member.join(seeds[index % seeds.length])),
    )
    await members[9].join(members[0])
    await cluster.converged()

    const calm = cluster.isCalm(CALM_MS)
    // Meanwhile life goes on: metadata changes, state is exchanged.
    for (const member of members) await member.updateMeta(`changed by ${member.name}`)
    await calm
    await cluster.converged()
    for (const member of members) {
      await eventually(`${member.name} knows the metadata of all`, async () => {
        for (const { name, meta } of await member.members()) {
          assert.equal(meta.toString(), `changed by ${name}`)
        }
      })
    }

    const timeoutMs = crashDeadlineMs(10, cluster.settings)
    const [crashed, left] = [members[7], members[1]]
    const others = members.filter((member) => member !== crashed && member !== left)
    await crashed.crash()
    await left.leave()
    for (const other of others) {
      await other.sees('gone', crashed.name, { timeoutMs })
      await other.sees('gone', left.name, { timeoutMs })
    }
    await cluster.converged(others)
  },
)
