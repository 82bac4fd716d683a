import { expect, it } from 'vitest'
import { createNetwork, startMember } from '../../support/index.ts'
import { buildRelease, RELEASES } from './release.ts'

function defineCounters(cluster) {
  const saved = cluster.map('saved')
  cluster.objects('counter', {
    open: (id) => ({
      id,
      count: saved.get(id) ?? 0,
      add() {
        return `${cluster.self.name} ${++this.count}`
      },
      fail: () => Promise.reject(Object.assign(new Error('It is full.'), { code: 'FULL' })),
    }),
    close: ({ id, count }) => saved.set(id, count),
  })
  return cluster.self.name
}

async function addToAll(cluster) {
  const calls = [...'abcdefgh'].map((id) => cluster.objects('counter').get(id).add())
  return [...new Set(await Promise.all(calls))]
}

async function readAnswer(cluster) {
  const chunks = []
  for await (const { data } of await cluster.streams('answers').read('chat')) chunks.push(data)
  return chunks
}

it('objects and streams are placed only on processes of the current release, even if the oldest and the newest process run hearsay 0.2', async () => {
  const [network, checkout] = await Promise.all([createNetwork(), buildRelease(RELEASES['0.2'])])
  const start = (from?: string) =>
    startMember({ host: network.publish(network.hosts(1))[0], checkout: from })
  const all = []
  for (const from of [checkout, undefined, undefined, checkout]) all.push(await start(from))
  const [oldest, leaving, staying] = all
  expect(await oldest.run((cluster) => typeof cluster.objects)).toBe('undefined')
  await Promise.all(all.map((each) => each.run((cluster) => cluster.ready({ members: 4 }))))

  const first = await leaving.run(defineCounters)
  await leaving.run((cluster) =>
    cluster.streams('answers').start('chat', async function* () {
      yield* ['one', 'two']
    }),
  )
  expect(await staying.run(addToAll)).toEqual([`${first} 1`])
  expect(await staying.run(readAnswer)).toEqual(['one', 'two'])

  const second = await staying.run(defineCounters)
  await leaving.stop()
  expect(await staying.run(addToAll)).toEqual([`${second} 2`])
  expect(await staying.run(readAnswer)).toEqual(['one', 'two'])
})

it('objects and streams move from hearsay 0.3 processes to current ones and back, while processes of both releases call them', async () => {
  const [network, checkout] = await Promise.all([createNetwork(), buildRelease(RELEASES['0.3'])])
  const hosts = network.publish(network.hosts(5))
  const all = await Promise.all(
    [checkout, undefined, checkout, checkout, undefined].map((from, index) =>
      startMember({ host: hosts[index], checkout: from }),
    ),
  )
  await Promise.all(all.map((each) => each.run((cluster) => cluster.ready({ members: 5 }))))
  const [homes, callers] = [all.slice(0, 3), all.slice(3)]
  await homes[0].run((cluster) => cluster.streams('answers').start('chat', () => ['one', 'two']))
  const causeOf = (cluster) =>
    cluster
      .objects('counter')
      .get('a')
      .fail()
      .catch(({ cause: { message, code } }) => [message, code])
  let count = 0
  for (const [index, home] of homes.entries()) {
    const name = await home.run(defineCounters)
    if (index > 0) await homes[index - 1].stop()
    for (const caller of callers) {
      expect(await caller.run(addToAll)).toEqual([`${name} ${++count}`])
      expect(await caller.run(causeOf)).toEqual(['It is full.', 'FULL'])
      expect(await caller.run(readAnswer)).toEqual(['one', 'two'])
    }
  }
  expect(homes[1].output).not.toContain('did not confirm')
})
