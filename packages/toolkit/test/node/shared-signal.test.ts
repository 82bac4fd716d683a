import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { withDeadline } from '../../src/coordinators/deadline.ts'
import { deploy } from '../leases/support.ts'

const never = () => new Promise<never>(() => undefined)

it('calls of every kind that share a signal add one listener to it, and all end when it fires', async () => {
  const { world, all } = await deploy(2)
  const [{ cluster }, other] = all
  other.cluster.handle('slow', never)
  void other.cluster.lock('taken', never)
  await other.cluster.streams('s').start('id', async function* () {
    yield await never()
  })
  await world.advance(500)
  const stop = new AbortController()
  const { signal } = stop
  const read = async () => {
    for await (const _ of (await cluster.streams('s').read('id', { signal })) ?? []);
  }
  const calls = [1, 2].flatMap(() => {
    cluster.topic('news').subscribe(() => undefined, { signal })
    cluster.on('join', () => undefined, { signal })
    return [
      cluster.ask(other.name, 'slow', undefined, { signal }),
      cluster.lock('taken', () => undefined, { signal }),
      read(),
    ].map((call) => call.catch(({ code }) => code))
  })
  await world.advance(500)
  expect(getEventListeners(signal, 'abort')).toHaveLength(1)
  stop.abort()
  expect(await Promise.all(calls)).toEqual(calls.map(() => 'ERR_ABORTED'))
  expect(getEventListeners(signal, 'abort')).toEqual([])
})

it("a coordinator's calls that share a signal add one listener to it", async () => {
  const stop = new AbortController()
  const calls = [1, 2].map(() => withDeadline(stop.signal, never))
  expect(getEventListeners(stop.signal, 'abort')).toHaveLength(1)
  stop.abort()
  await Promise.allSettled(calls)
  expect(getEventListeners(stop.signal, 'abort')).toEqual([])
})
