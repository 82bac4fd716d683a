import assert from 'node:assert/strict'
import { clusterTest } from './support/cluster.ts'
import { ALL, bothWays, NEW_AND_OLD } from './support/kinds.ts'

const small = { length: 10, seed: 1 }
const medium = { length: 70_000, seed: 2 }
const large = { length: 3_000_000, seed: 3 }

for (const [first, second] of bothWays(ALL)) {
  clusterTest(`user state goes both ways when ${second} joins ${first}`, async (cluster) => {
    const one = await cluster.member(first, 'one', { state: medium })
    const two = await cluster.member(second, 'two', { state: small })
    await two.join(one)
    await one.mergesState(small, { join: true })
    await two.mergesState(medium, { join: true })
  })
}

for (const release of ALL) {
  clusterTest(
    `ours and ${release} learn each other's members when only ours starts push/pulls`,
    async (cluster) => {
      const silent = { gossipIntervalMs: 0, probeIntervalMs: 0, pushPullIntervalMs: 0 }
      const node = await cluster.node('node', { settings: silent })
      const go = await cluster.go('go', { release, settings: silent })
      await node.join(go)
      // Who joins tells of itself only whom it joins.
      const ours = await cluster.node('ours', { settings: silent })
      await ours.join(node)
      const theirs = await cluster.go('theirs', { release, settings: silent })
      await theirs.join(go)
      assert.deepEqual(await cluster.namesSeenBy(go), ['go', 'node', 'theirs'])
      // Now one member of ours tells everybody what the others know.
      const settings = { ...silent, pushPullIntervalMs: 200 }
      const teller = await cluster.node('teller', { settings })
      await teller.join(node)
      await cluster.converged()
    },
  )
}

for (const release of NEW_AND_OLD) {
  clusterTest(
    `user state goes both ways with every push/pull of ${release} and ours`,
    async (cluster) => {
      cluster.settings = { ...cluster.settings, pushPullIntervalMs: 300 }
      const node = await cluster.node('node')
      const go = await cluster.member(release, 'go')
      await node.join(go)
      await node.setState(large)
      await go.setState(medium)
      // Each asks at some time, so each also answers.
      await go.mergesState(large, { join: false })
      await node.mergesState(medium, { join: false })
      await node.setState('changed here')
      await go.setState('changed there')
      await go.mergesState('changed here', { join: false })
      await node.mergesState('changed there', { join: false })
    },
  )

  clusterTest(
    `user state goes both ways whether only ours or only ${release} starts push/pulls`,
    async (cluster) => {
      for (const [active, passive] of bothWays([release])) {
        const settings = { pushPullIntervalMs: 200 }
        const one = await cluster.member(active, `active ${active}`, { settings, state: small })
        const two = await cluster.member(passive, `passive ${passive}`, { state: medium })
        await two.join(one)
        await two.mergesState(small, { join: false })
        await one.mergesState(medium, { join: false })
      }
    },
  )
}
