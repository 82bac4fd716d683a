import assert from 'node:assert/strict'
import { eventually } from '../../support/index.ts'
import { clusterTest } from './support/cluster.ts'
import { NEW_AND_OLD } from './support/kinds.ts'
import { hasty } from './support/settings.ts'

/** The dead get no gossip, which would reach whoever has their address, in Go as well. */
const settings = { ...hasty, gossipToTheDeadMs: 0, reconnectIntervalMs: 300 }

/**
 * A Go member that ours has met crashes, and a member of another Go cluster gets its address. Ours
 * cannot reach it until it has joined that cluster, since a lone member at a seed is joined.
 */
async function reuseAddress(cluster, release, wasSeed) {
  cluster.settings = settings
  cluster.expectFailures()
  const ours = await cluster.node('ours', { filter: true })
  const stays = await cluster.member(release, 'stays')
  const goes = await cluster.member(release, 'goes')
  await goes.join(stays)
  await ours.join(wasSeed ? goes : stays)
  await cluster.converged()
  const bind = { port: (await goes.local()).port }
  await goes.crash()
  for (const member of [ours, stays]) await member.sees('gone', 'goes', { timeoutMs: 20_000 })
  await ours.block([goes.address])
  const other = await cluster.member(release, 'other', { state: 'foreign' })
  const heir = await cluster.member(release, 'heir', { bind, state: 'foreign' })
  await heir.join(other)
  await ours.block([])
  const staysApart = async () => {
    assert.deepEqual(await cluster.namesSeenBy(ours), ['ours', 'stays'])
    assert.deepEqual(await cluster.namesSeenBy(heir), ['heir', 'other'])
    assert.deepEqual(
      ours.log.filter(({ type }) => type === 'state'),
      [],
    )
  }
  return { ours, heir, staysApart }
}

for (const release of NEW_AND_OLD) {
  clusterTest(
    `ours does not merge with a ${release} cluster that takes over a failed member's address`,
    async (cluster) => {
      const refusal = /ping for unexpected node/
      cluster.expectLine(refusal)
      const { heir, staysApart } = await reuseAddress(cluster, release, false)
      const pings = () => heir.log.filter(({ line }) => refusal.test(line)).length
      await eventually('ours has asked twice', () => assert.ok(pings() >= 2), 20_000)
      await staysApart()
    },
  )

  clusterTest(
    `ours does not merge with a ${release} cluster that takes over a failed seed's address`,
    async (cluster) => {
      cluster.expectLine(/ping for unexpected node/)
      const { ours, staysApart } = await reuseAddress(cluster, release, true)
      await ours.log.waitFor('the warning', ({ text }) => /shares no member/.test(text))
      await staysApart()
    },
  )

  clusterTest(
    `the merge delegate of ${release} is called for every retry of our join`,
    async (cluster) => {
      cluster.settings = settings
      cluster.expectLine(/merge/)
      cluster.expectRejected('vetoed')
      const veto = (name) => ({ veto: { merge: [name], alive: [] } })
      const ours = await cluster.node('ours', veto('foreign'))
      const friend = await cluster.member(release, 'friend')
      const foreign = await cluster.member(release, 'foreign', veto('ours'))
      await ours.join(friend, foreign)
      const merges = () => foreign.log.filter(({ type }) => type === 'merge').length
      await eventually('ours has tried again', () => assert.ok(merges() >= 3))
      assert.deepEqual(await cluster.namesSeenBy(foreign), ['foreign'])
      assert.deepEqual(await cluster.namesSeenBy(ours), ['friend', 'ours'])
    },
  )
}
