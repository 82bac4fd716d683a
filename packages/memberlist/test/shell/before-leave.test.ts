import { expect, onTestFinished, test } from 'vitest'
import { bytes, text } from './bytes.ts'
import { failure } from './errors.ts'
import { addressOf, VirtualCluster } from './virtual-cluster.ts'

async function pair() {
  const cluster = new VirtualCluster()
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const [stays, goes] = await cluster.startAll(['stays', 'goes'])
  return { cluster, stays, goes }
}

test('beforeLeave runs a task before the member leaves, unless the task was removed', async () => {
  const { cluster, stays, goes } = await pair()
  const seen: string[] = []
  stays.on('message', () => seen.push('message')).on('leave', () => seen.push('leave'))
  goes.beforeLeave(async () => {
    await new Promise((resolve) => setTimeout(resolve, 500))
    await goes.send('stays', Buffer.from('last words'))
  })
  goes.beforeLeave(() => goes.send('stays', Buffer.from('removed')))()
  await cluster.finish(goes.leave())
  expect(seen).toEqual(['message', 'leave'])
})

test('leave() finishes in time although beforeLeave tasks hang or throw', async () => {
  const { cluster, stays, goes } = await pair()
  const told: unknown[] = []
  goes.on('warning', ({ text }) => told.push(text))
  goes.beforeLeave((timeoutMs) => new Promise(() => told.push(timeoutMs)))
  goes.beforeLeave(() => {
    throw new Error('broken')
  })
  await cluster.finish(goes.leave({ timeoutMs: 1_000 }))
  expect(told).toEqual([600, 'A task of beforeLeave() failed: Error: broken'])
  expect(stays.member('goes')?.state).toBe('left')
})

test('a beforeLeave task can use every method of the member, even after an await', async () => {
  const { cluster, stays, goes } = await pair()
  const other = await cluster.start('other')
  const seen: string[] = []
  stays
    .on('update', ({ member }) => seen.push(text(member.meta)))
    .on('leave', () => seen.push('leave'))
  goes.on('warning', ({ text }) => seen.push(text))
  goes.beforeLeave(async () => {
    void goes.leave()
    await new Promise((resolve) => setTimeout(resolve, 10))
    await goes.updateMeta(bytes('draining'))
    goes.announce({ map: false })
    seen.push(`joined ${(await goes.join([addressOf(other)])).joined}`)
  })
  await cluster.finish(goes.leave())
  expect([...new Set(seen)]).toEqual(['draining', 'joined 1', 'leave'])
  await failure('ERR_CLOSED', goes.updateMeta(bytes('too late')))
})
