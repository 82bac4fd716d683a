import assert from 'node:assert/strict'
import { until } from '../../support/index.ts'
import { clusterTest } from './support/cluster.ts'
import { crashDeadlineMs, crashEarliestMs } from './support/formulas.ts'
import { ALL, bothWays, NEW_AND_OLD } from './support/kinds.ts'
import { hasty } from './support/settings.ts'

async function crashes(cluster, kinds, whom) {
  cluster.settings = hasty
  cluster.expectFailures()
  const members = []
  for (const [index, kind] of kinds.entries()) {
    members.push(await cluster.member(kind, `${index}`))
    if (index > 0) await members[index].join(members[0])
  }
  await cluster.converged()
  const victim = members[whom]
  const survivors = members.filter((member) => member !== victim)
  const crashedAt = performance.now()
  await victim.crash()
  const deadline = crashDeadlineMs(kinds.length, hasty)
  for (const survivor of survivors) {
    const { at, left } = await survivor.sees('gone', victim.name, { timeoutMs: deadline })
    assert.notEqual(left, true)
    const tookMs = at - crashedAt
    const earliest = crashEarliestMs(kinds.length, hasty)
    assert.ok(
      tookMs >= earliest,
      `${survivor.name} judged after ${tookMs} ms; least is ${earliest}`,
    )
  }
  await cluster.converged(survivors)
}

for (const [victim, witness] of bothWays(ALL)) {
  clusterTest(`${witness} as the only survivor detects a crash of ${victim} in time`, (cluster) =>
    crashes(cluster, [witness, victim], 1),
  )
}

for (const release of NEW_AND_OLD) {
  const kinds = ['node', release, 'node', release, 'node']
  for (const whom of [0, 1]) {
    clusterTest(
      `four members of ${release} and ours detect a crash of ${kinds[whom]} in time`,
      (cluster) => crashes(cluster, kinds, whom),
    )
  }
}

for (const release of NEW_AND_OLD) {
  clusterTest(
    `${release} learns at once that one of our processes was killed, and logs nothing`,
    async (cluster) => {
      // Probes are so rare that only a watch can find the crash, and nothing else opens a stream.
      cluster.settings = { probeIntervalMs: 60_000, pushPullIntervalMs: 0, tcpTimeoutMs: 1_000 }
      const victim = await cluster.node('a', { own: true })
      const others = [await cluster.go('b', { release }), await cluster.go('c', { release })]
      const watcher = await cluster.node('d')
      for (const each of [...others, victim]) await each.join(watcher)
      await cluster.converged()
      const isWatched = async () => (await victim.stats()).transport.streamsOpen === 2
      await until('both of ours watch each other', isWatched)
      // Longer than their timeout for a stream.
      await cluster.isCalm(1_500)
      await victim.crash()
      for (const each of [...others, watcher]) await each.sees('gone', 'a', { timeoutMs: 3_000 })
      const isNews = (line) => !/^$|dynamic bind port|Initiating push\/pull/.test(line)
      for (const { output } of others) assert.deepEqual(output.split('\n').filter(isNews), [])
    },
  )
}
