import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, it } from 'vitest'
import { bytes, text } from './bytes.ts'
import { VirtualCluster } from './virtual-cluster.ts'

it('the caller may overwrite a buffer right after passing it to any Memberlist method', async () => {
  await using cluster = new VirtualCluster()
  const [a, b] = await cluster.startAll(['a', 'b'])
  const received = new Set<string>()
  b.on('message', (event) => received.add(text(event.bytes)))
  const buffer = bytes('hello')
  const calls = [
    a.broadcast(buffer).finished,
    a.send('b', buffer),
    a.sendReliable('b', buffer),
    a.updateMeta(buffer),
  ]
  buffer.fill(0)
  await cluster.finish(Promise.all(calls))
  await cluster.elapse(1_000)
  expect([...received, text(a.local.meta)]).toEqual(['hello', 'hello'])
})

it('listeners and hooks run outside the async context of the call that triggered them', async () => {
  const request = new AsyncLocalStorage<string>()
  const seen = {}
  const note = (where: string, answer?) => () => {
    seen[where] ??= request.getStore()
    return answer
  }
  await using cluster = new VirtualCluster()
  await request.run('red', async () => {
    const delegate = {
      localState: note('localState', bytes('state')),
      mergeRemoteState: note('mergeRemoteState'),
      merge: note('merge', true),
      alive: note('alive', true),
    }
    const [a, b] = [await cluster.start('a', { delegate }), await cluster.start('b', { delegate })]
    b.on('join', note('join'))
    await cluster.join(b, a)
    await cluster.elapse(1_000)
  })
  expect(Object.keys(seen)).toHaveLength(5)
  expect(new Set(Object.values(seen))).toEqual(new Set([undefined]))
})
