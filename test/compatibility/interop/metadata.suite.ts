import assert from 'node:assert/strict'
import { clusterTest } from './support/cluster.ts'
import { ALL, bothWays } from './support/kinds.ts'
import { bytesOf } from './support/payload.ts'

for (const [changing, watching] of bothWays(ALL)) {
  clusterTest(
    `${watching} sees the metadata of ${changing} grow to 512 bytes and become empty`,
    async (cluster) => {
      const one = await cluster.member(changing, 'one', { meta: 'v1' })
      const two = await cluster.member(watching, 'two')
      const three = await cluster.node('three')
      await one.join(two)
      await three.join(two)
      await cluster.converged()
      for (const meta of ['v2', { length: 512, seed: 7 }, '']) {
        const from = [two.log.events.length, three.log.events.length]
        await one.updateMeta(meta)
        const where = (event) => event.meta.equals(bytesOf(meta))
        await two.sees('update', 'one', { from: from[0], where })
        await three.sees('update', 'one', { from: from[1], where })
      }
    },
  )
}

for (const [pinging, answering] of bothWays(ALL)) {
  clusterTest(
    `a ping from ${pinging} to ${answering} returns the application's ack payload`,
    async (cluster) => {
      const ack = 'coordinates'
      const one = await cluster.member(pinging, 'one')
      const two = await cluster.member(answering, 'two', { ack })
      await one.join(two)
      await cluster.converged()
      await one.ping(two)
      const has = ({ payload }) =>
        Buffer.from(payload, typeof payload === 'string' ? 'base64' : undefined).equals(
          Buffer.from(ack),
        )
      // By the probes, which go on by themselves.
      await one.sees('ping', 'two', { where: has })
    },
  )
}

clusterTest(
  'a Go member sees only the given metadata of an agent that runs with --no-links, and an agent without that flag warns',
  async (cluster) => {
    const go = await cluster.go('go')
    const flags = ['--meta', 'role=db', '--join', go.address]
    const exact = await cluster.agent('exact', '--no-links', ...flags)
    await go.sees('join', 'exact')
    assert.equal(String(Buffer.from((await go.member('exact')).meta)), '{"role":"db"}')
    const status = async (path, method) =>
      (await fetch(`http://${exact.http}${path}`, { method })).status
    for (const path of ['/v1/topics', '/v1/links', '/v1/owners', '/metrics'])
      assert.equal(await status(path), 200)
    assert.equal(await status('/v1/topics/news', 'POST'), 409)
    const linked = await cluster.agent('linked', ...flags)
    await linked.printed(/"code":"metadata-record".*--no-links/)
    assert.ok(!exact.lines.some((line) => line.includes('metadata-record')))
  },
)
