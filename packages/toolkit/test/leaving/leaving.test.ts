import { describe, expect, it } from 'vitest'
import { Joining } from '../../src/node/lifecycle/joining.ts'
import { anHour, deploy } from '../leases/support.ts'

const namesOf = (processes) => processes.map(({ name }) => name)

describe('a leaving process', () => {
  /**
   * Waits for work that progresses until `endMs` and then finishes or stalls. Returns the outcome
   * and the seconds taken.
   */
  async function wait({ endMs, finishes, patienceMs }) {
    const { world, all } = await deploy(1)
    const { clock, leaving } = all[0].node
    const since = clock.now()
    const isDone = () => finishes && clock.now() >= since + endMs
    const stallsAt = patienceMs && (() => Math.min(clock.now(), since + endMs) + patienceMs)
    const outcome = await world.during(leaving.until(isDone, since + 10_000, stallsAt))
    return [outcome, Math.round((clock.now() - since) / 100) / 10]
  }

  it.each([
    [
      'keeps waiting beyond the stall timeout while there is progress',
      5_000,
      true,
      1_000,
      [true, 5],
    ],
    ['stops waiting when progress stalls', 5_000, false, 1_000, [false, 6]],
    ['stops waiting at the deadline despite progress', 20_000, true, 1_000, [false, 10]],
    ['waits until the deadline if there is no stall timeout', 0, false, undefined, [false, 10]],
  ])('%s', async (_, endMs, finishes, patienceMs, expected) => {
    expect(await wait({ endMs, finishes, patienceMs })).toEqual(expected)
  })

  it('finishes draining in the gap between two locks when the application takes locks in a loop', async () => {
    const { world, all } = await deploy(1)
    const [{ cluster, node }] = all
    let isLooping = true
    const loop = async () => {
      while (isLooping) await cluster.lock('a', () => new Promise((end) => world.after(333, end)))
    }
    const looping = loop()
    await world.advance(100)
    const since = world.now
    await world.during(node.drain(1_000))
    expect(world.now - since).toBeLessThan(400)
    isLooping = false
    await world.during(looping)
  })

  it('warns only once about state that it could not hand over, although both SIGTERM and leave() attempt the handover', async () => {
    const { world, all } = await deploy(2)
    const limiter = all[0].cluster.limiter('logins', { limit: 1, windowMs: 3_600_000 })
    await Promise.all(Array.from({ length: 20 }, (_, user) => limiter.take(`${user}`)))
    world.partition([all[0]])
    await world.during(Promise.all([all[0].node.drain(1_000), all[0].cluster.leave()]))
    expect(all[0].warnings.filter((text) => text.includes('rate limit counts'))).toHaveLength(1)
  })
})

describe("the handover of a leaving process's state", () => {
  it('prefers the processes that stay, in order of age, and then those that are still joining', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    const [oldest, middle, youngest] = all
    const newcomer = world.start()
    newcomer.node.use(Joining).waitForCopy(
      () => 0,
      () => [],
    )
    await world.advance(5_000)
    const { view } = oldest.node
    expect(view.successors()).toEqual(namesOf([youngest, middle, oldest, newcomer]))
    await world.during(middle.node.drain(100))
    await world.advance(100)
    expect(view.successors('oldest')).toEqual(namesOf([oldest, youngest, newcomer]))
    await world.during(Promise.all([oldest, newcomer].map(({ node }) => node.drain(100))))
    await world.advance(100)
    expect(view.successors()).toEqual([youngest.name])
  })

  it('waits for no other process when all processes leave at once, so leaving is quick and causes no warning', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    for (const { cluster, name } of all) {
      await cluster.claim(name, anHour)
      await cluster.map('seen').set(name, true)
      await cluster.limiter('logins', { limit: 1, windowMs: 3_600_000 }).take(name)
      await cluster.streams('answers').start(name, () => ['chunk'])
    }
    const since = world.now
    await Promise.all(all.map((each) => each.stop()))
    expect(world.now - since).toBeLessThan(1_000)
    expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
  })
})

describe('a process that calls leave()', () => {
  async function withFeature(hooks) {
    const { world, all } = await deploy(2)
    const [{ node }] = all
    const calls = []
    class Recorder {}
    for (const hook of ['drain', 'handOver', 'completeWork', 'stop', 'exit']) {
      Recorder.prototype[hook] = () => {
        calls.push([hook, node.view.successors().includes(node.self.name)])
        return hooks[hook]?.()
      }
    }
    node.use(Recorder)
    return { world, process: all[0], calls }
  }

  it("stops owning keys once it has finished draining, and leaves even if a feature's shutdown hook hangs or throws", async () => {
    const { world, process, calls } = await withFeature({
      drain: () => new Promise(() => undefined),
      handOver: () => Promise.reject(new Error('Broken.')),
    })
    const since = world.now
    await world.during(process.cluster.leave())
    process.node.stopNow(0)
    expect(calls).toEqual([
      ['drain', true],
      ['handOver', false],
      ['completeWork', false],
      ['stop', false],
    ])
    expect(world.now - since).toBeLessThan(3_000)
    expect(process.warnings).toEqual([expect.stringContaining('Leaving failed')])
  })

  it('logs a single warning that lists all the state that is lost at exit', async () => {
    const { process, calls } = await withFeature({ exit: () => '3 parcels' })
    await process.cluster.streams('answers').start('a', () => ['chunk'])
    process.node.stopNow(0)
    expect(calls).toEqual([['exit', true]])
    expect(process.warnings).toEqual([
      expect.stringContaining('before it has handed over 1 streams, and 3 parcels.'),
    ])
  })
})
