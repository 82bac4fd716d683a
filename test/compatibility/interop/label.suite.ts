import assert from 'node:assert/strict'
import { clusterTest } from './support/cluster.ts'
import { bothWays, WITH_LABELS } from './support/kinds.ts'

const keys = [Buffer.alloc(32, 1)]
const state = { length: 70_000, seed: 1 }

for (const [first, second] of bothWays(WITH_LABELS)) {
  for (const [title, options] of [
    ['', {}],
    [' and a key', { keys }],
    [' of 255 bytes and a key', { keys, label: 'l'.repeat(255) }],
  ] as const) {
    clusterTest(`${second} joins ${first} with the same label${title}`, async (cluster) => {
      const one = await cluster.member(first, 'one', { label: 'blue', state, ...options })
      const two = await cluster.member(second, 'two', { label: 'blue', state, ...options })
      await two.join(one)
      await cluster.converged()
      await one.mergesState(state)
      await two.mergesState(state)
      for (const [from, to] of [
        [one, two],
        [two, one],
      ]) {
        await from.send(to, `${from.name} by packet`)
        await to.hears(`${from.name} by packet`)
        await from.sendReliable(to, `${from.name} by stream`)
        await to.hears(`${from.name} by stream`)
        await from.broadcast(`${from.name} by gossip`)
        await to.hears(`${from.name} by gossip`)
        await from.ping(to)
      }
    })
  }

  for (const [title, ours, theirs, reason, sentence] of [
    ['another label', 'blue', 'green', 'label-mismatch', /label of another cluster/],
    ['no label', 'blue', undefined, 'label-missing', /has no label, and we have one/],
    [
      'a label, where there is none,',
      undefined,
      'green',
      'label-unexpected',
      /has a label, and we have none/,
    ],
  ]) {
    clusterTest(`${first} refuses a ${second} with ${title}, and reports it`, async (cluster) => {
      cluster.expectLine(/unacceptable label/)
      cluster.expectRejected(reason, 'empty')
      const one = await cluster.member(first, 'one', { label: ours })
      const two = await cluster.member(second, 'two', { label: theirs })
      // A refused label gets no answer: the stream just ends.
      await assert.rejects(two.join(one), second === 'node' ? /label/ : /EOF|reset/)
      if (first === 'node') assert.match((await one.warns(reason)).text, sentence)
      else await one.logs(/discarding stream with unacceptable label/)
      // Packets are judged by themselves.
      await two.send(one.address, 'to another cluster')
      if (first === 'node') assert.ok(one.list.stats().rejected[reason] >= 1)
      else await one.logs(/discarding packet with unacceptable label/)
      for (const member of [one, two])
        assert.deepEqual(await cluster.namesSeenBy(member), [member.name])
    })
  }

  clusterTest(
    `${first} with skipInboundLabelCheck accepts messages from ${second} without a label`,
    async (cluster) => {
      const settings = { skipInboundLabelCheck: true }
      // As behind a proxy that takes the label off: what goes out has it, what comes in has not.
      cluster.expectLine(/unacceptable label/)
      cluster.expectRejected('label-unexpected')
      const one = await cluster.member(first, 'one', { label: 'blue', settings })
      const two = await cluster.member(second, 'two')
      await two.join(one)
      await two.sees('join', 'one')
      await two.sendReliable(one, 'by stream')
      await one.hears('by stream')
      await two.send(one.address, 'by packet')
      await one.hears('by packet')
      // Without such a proxy the other one cannot read our pings, and Go takes it for a member all the same.
      if (first !== 'node') await one.sees('join', 'two')
    },
  )
}
