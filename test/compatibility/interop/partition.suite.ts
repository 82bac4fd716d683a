import { createNetwork } from '../../support/index.ts'
import { clusterTest } from './support/cluster.ts'
import { crashDeadlineMs } from './support/formulas.ts'
import { NEW_AND_OLD } from './support/kinds.ts'
import { hasty } from './support/settings.ts'

/**
 * Dead members soon get no more gossip, so nothing but our own retrying can heal. Who has forgotten
 * the dead and who has not then differ in what they believe, until their next push/pull.
 */
const settings = {
  ...hasty,
  gossipToTheDeadMs: 500,
  reconnectIntervalMs: 1_000,
  pushPullIntervalMs: 2_000,
}

/** A cut that ends in the middle of a probe loses its packets, and lets its TCP ping through. */
const HEALED_IN_PROBE = /Was able to connect to .*probes failed/

async function eachIsGoneForTheOther(ones, others) {
  const timeoutMs = crashDeadlineMs(ones.length + others.length, settings)
  for (const [side, far] of [
    [ones, others],
    [others, ones],
  ]) {
    for (const member of side) {
      for (const { name } of far) await member.sees('gone', name, { timeoutMs })
    }
  }
}

for (const release of NEW_AND_OLD) {
  for (const [title, left, right] of [
    ['ours on one side', ['node', release], [release, release]],
    ['both kinds on both sides', ['node', release], ['node', release]],
    ['each kind on a side', ['node', 'node'], [release, release]],
  ] as const) {
    clusterTest(
      `a partition between members of ${release} and ours heals by itself, ${title}`,
      async (cluster) => {
        cluster.settings = settings
        cluster.expectFailures()
        const start = (kind, name) => cluster.member(kind, name, { filter: true })
        const [a, b] = [await start(left[0], 'a'), await start(left[1], 'b')]
        const [c, d] = [await start(right[0], 'c'), await start(right[1], 'd')]
        for (const member of [b, c, d]) await member.join(a)
        await cluster.converged()
        await cluster.cut([a, b], [c, d])
        await eachIsGoneForTheOther([a, b], [c, d])
        await cluster.converged([a, b])
        await cluster.converged([c, d])
        cluster.expectLine(HEALED_IN_PROBE)
        await cluster.mend()
        await cluster.converged([a, b, c, d], 60_000)
      },
    )
  }
}

clusterTest('a partition between members on separate hosts heals by itself', async (cluster) => {
  cluster.settings = settings
  cluster.expectFailures()
  const network = await createNetwork()
  const hosts = network.hosts(4)
  const a = await cluster.node('a', { host: hosts[0] })
  const b = await cluster.go('b', { host: hosts[1] })
  const c = await cluster.node('c', { host: hosts[2] })
  const d = await cluster.go('d', { release: 'v0.2.2', host: hosts[3] })
  for (const member of [b, c, d]) await member.join(a)
  await cluster.converged()
  const heal = network.cut(hosts.slice(0, 2), hosts.slice(2))
  await eachIsGoneForTheOther([a, b], [c, d])
  await cluster.converged([a, b])
  await cluster.converged([c, d])
  cluster.expectLine(HEALED_IN_PROBE)
  heal()
  await cluster.converged([a, b, c, d], 60_000)
})
