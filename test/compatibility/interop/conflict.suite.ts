import assert from 'node:assert/strict'
import { clusterTest } from './support/cluster.ts'
import { ALL, bothWays } from './support/kinds.ts'

for (const [first, second] of bothWays(ALL)) {
  clusterTest(
    `a ${second} member that uses the name of a ${first} member causes a conflict, and the first keeps the name`,
    async (cluster) => {
      cluster.expectLine(/Conflicting address for twin/)
      cluster.expectRejected('name-conflict')
      cluster.expectWarning('name-taken')
      const one = await cluster.member(first, 'twin')
      const witnesses = [await cluster.node('ours'), await cluster.go('theirs')]
      for (const witness of witnesses) await witness.join(one)
      await cluster.converged()
      const two = await cluster.member(second, 'twin')
      await two.join(witnesses[0]).catch(() => {})
      await two.join(witnesses[1]).catch(() => {})
      for (const witness of witnesses) {
        const { other } = await witness.sees('conflict', 'twin')
        assert.equal(`${other.host}:${other.port}`, two.address)
        const { host, port } = await witness.member('twin')
        assert.equal(`${host}:${port}`, one.address)
      }
      // Also the newcomer hears of it: ours is told whose the name is, since it asked that one.
      if (two.kind === 'go') await two.sees('conflict', 'twin')
      else await two.log.waitFor('the warning', ({ code }) => code === 'name-taken')
    },
  )
}
