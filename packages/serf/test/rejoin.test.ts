// @module-tag simulation
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { quick } from '../../memberlist/test/shell/quick.ts'
import { asGo, VirtualCluster } from '../../memberlist/test/shell/virtual-cluster.ts'
import { Serf } from '../src/index.ts'

const SEED = '10.0.0.1'
const running = []
let cluster: VirtualCluster

beforeEach(() => {
  cluster = new VirtualCluster()
})
afterEach(async () => {
  await Promise.all(running.splice(0).map((serf) => serf.shutdown()))
  await cluster[Symbol.asyncDispose]()
})

async function member(name, host) {
  const transport = await cluster.network.transport({ host, port: 7946 })
  const serf = await Serf.create({ ...quick, reconnectIntervalMs: 500, name, transport })
  running.push(serf)
  return serf
}

const ends = {
  left: (seed) => cluster.finish(seed[Symbol.asyncDispose]()),
  crashed: (seed) => seed.shutdown(),
  'was forced to leave': async (seed, ours) => {
    await seed.shutdown()
    await cluster.until(() => ours.member('seed').status === 'failed')
    await cluster.finish(ours.forceLeave('seed'))
  },
}

/** Ends the member at our join address, and later starts it again without a join address. */
async function restartSeed(kind, end) {
  const start = () => (kind === 'Go' ? asGo(() => member('seed', SEED)) : member('seed', SEED))
  const [seed, ours] = [await start(), await member('ours', '10.0.0.2')]
  await cluster.finish(ours.join([SEED]))
  await ends[end](seed, ours)
  await cluster.until(() => ours.memberlist.member('seed') === undefined)
  const again = await start()
  await cluster.finish(ours.memberlist.internal.search())
  await cluster.elapse(6_000)
  return { ours, again }
}

describe('restarting a seed without a join address', () => {
  test.each([
    ['Go', 'left', 'stays out'],
    ['Go', 'was forced to leave', 'stays out'],
    ['Go', 'crashed', 'is joined again'],
    ['Node', 'left', 'is joined again'],
    ['Node', 'was forced to leave', 'is joined again'],
  ])('if the seed ran as a %s member and %s, the restarted seed %s', async (kind, end, outcome) => {
    const { again } = await restartSeed(kind, end)
    expect(again.members).toHaveLength(outcome === 'stays out' ? 1 : 2)
  })

  test('if the seed had left, it is joined again when the application calls join() with its address', async () => {
    const { ours, again } = await restartSeed('Go', 'left')
    await again.shutdown()
    await expect(cluster.finish(ours.join([SEED]))).rejects.toMatchObject({ code: 'ERR_JOIN' })
    const third = await member('seed', SEED)
    await cluster.until(() => third.members.length === 2, 6_000)
  })
})
