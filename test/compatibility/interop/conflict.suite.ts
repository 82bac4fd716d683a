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
      // Our member stops announcing itself once it knows that its name is taken. Only its first join
      // is sure to reach a witness, so each witness gets a newcomer of its own.
      for (const witness of witnesses) {
        const two = await cluster.member(second, 'twin')
        await two.join(witness).catch(() => {})
        const where = ({ other }) => `${other.host}:${other.port}` === two.address
        await witness.sees('conflict', 'twin', { where })
        // The newcomer hears of the conflict too.
        if (two.kind === 'go') await two.sees('conflict', 'twin')
        else await two.warns('name-taken')
      }
      for (const witness of witnesses) {
        const { host, port } = await witness.member('twin')
        assert.equal(`${host}:${port}`, one.address)
      }
    },
  )
}
