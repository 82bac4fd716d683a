import { LinkNode } from '@hearsay/memberlist/links'
import { describe, expect, it, vi } from 'vitest'
import { encodeOne } from '../../src/codec/values.ts'
import { sleep } from '../../src/common/timing.ts'
import { Handlers } from '../../src/requests/handlers.ts'
import { deploy } from '../leases/support.ts'
import { defaults, stopWith } from './support.ts'

/** Returns the outcome of a call that is made while a stopping process runs its last handler. */
async function outcomeOf(call) {
  const { world, all } = await deploy(2, defaults)
  const [leaver, other] = all.map(({ cluster }) => cluster)
  leaver.handle('work', (ms: number) => sleep(all[0].node.clock, ms))
  other.handle('price', () => 7)
  void leaver.lock('job', () => sleep(all[0].node.clock, 200))
  await world.advance(100)
  const stopped = stopWith.leave(all[0])
  await world.advance(50)
  const last = other.ask(leaver.self.name, 'work', 900)
  await world.advance(200)
  const outcome = call({ leaver, other }).catch((error: unknown) => error)
  await world.during(Promise.all([stopped, last]))
  return await world.during(outcome)
}

describe('while a stopping process finishes its last handler', () => {
  it('a request that names it fails as if it had left', async () => {
    const outcome = await outcomeOf(({ leaver, other }) => other.ask(leaver.self.name, 'work', 1))
    expect(outcome).toMatchObject({ code: 'ERR_MEMBER_GONE', mayHaveRun: false })
  })

  it('a request for a handler that it never had fails with ERR_NO_HANDLER', async () => {
    const outcome = await outcomeOf(({ leaver, other }) => other.ask(leaver.self.name, 'typo'))
    expect(outcome).toMatchObject({ code: 'ERR_NO_HANDLER' })
  })

  it('a request for any process moves on to a successor', async () => {
    const outcome = await outcomeOf(({ other }) => {
      const answer = other.ask({ any: true }, 'work', 1)
      other.handle('work', () => 'successor')
      return answer
    })
    expect(outcome).toBe('successor')
  })

  it('it can ask a handler that only other processes have', async () => {
    expect(await outcomeOf(({ leaver }) => leaver.ask({ any: true }, 'price'))).toBe(7)
  })

  it('it starts no further handler of its own', async () => {
    const outcome = await outcomeOf(({ leaver }) => leaver.ask({ any: true }, 'work', 1))
    expect(outcome).toMatchObject({ code: 'ERR_CLOSED', mayHaveRun: false })
  })
})

describe('a request that crosses the goodbye of a process', () => {
  it.for(Object.keys(stopWith))('runs once, at another process (%s)', async (cause) => {
    const { world, all } = await deploy(2, defaults)
    const [leaver, other] = all.map(({ cluster }) => cluster)
    const runs: string[] = []
    for (const { cluster } of all) cluster.handle('work', () => runs.push(cluster.self.name))
    await world.advance(100)
    const keys = Array.from({ length: 50 }, (_, index) => `key ${index}`)
    const owner = keys.find((key) => leaver.owns(key))
    const stopped = stopWith[cause](all[0])
    const answer = other.ask({ owner }, 'work')
    await world.during(Promise.all([stopped, answer]))
    expect(runs).toEqual([other.self.name])
  })
})

describe('a request that finds no time left in the slice of a stopping process', () => {
  /** Returns the outcomes that were sent by the time the process has finished its handlers. */
  async function outcomesOf(arrives: 'before' | 'after') {
    const { world, all } = await deploy(2, defaults)
    const [{ cluster, node }, other] = all
    cluster.handle('work', () => undefined)
    await world.advance(100)
    using respond = vi.spyOn(LinkNode.prototype, 'respond').mockReturnValue()
    using hasTime = vi.spyOn(node.slices, 'hasTime', 'get')
    const request = { handler: 'work', from: other.cluster.self.name, timeoutMs: 5_000 }
    const arrive = () => {
      hasTime.mockReturnValueOnce(false)
      node.requests.receive({ ...request, ...encodeOne(1) })
    }
    const outcomes = () =>
      respond.mock.calls.filter(([each]) => each.handler === 'work').map(([, each]) => each.outcome)
    if (arrives === 'before') arrive()
    const finished = node.use(Handlers).finishHandlers(node.clock.now() + 1_000)
    return await world.during(
      finished.then(() => {
        if (arrives === 'after') arrive()
        return outcomes()
      }),
    )
  }

  it.for(['before', 'after'] as const)(
    'is refused before the exit, if it arrives %s the last handlers end',
    async (arrives) => {
      expect(await outcomesOf(arrives)).toEqual(['not-owner'])
    },
  )
})
