import { expect, onTestFinished, test } from 'vitest'
import { VirtualCluster } from './virtual-cluster.ts'

async function pair() {
  const cluster = new VirtualCluster()
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const [stays, goes] = await cluster.startAll(['stays', 'goes'])
  return { cluster, stays, goes }
}

test('A task runs while the member is still present, unless it was removed', async () => {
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

test('Tasks that hang or throw do not keep the member from leaving in time', async () => {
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
