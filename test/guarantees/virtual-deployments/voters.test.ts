// @module-tag slow
// Runs today's processes beside those of the last release, which vote if they have no coordinator.
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { hold, singletonOn } from '../promises/promises.ts'
import { cutLinks } from '../promises/virtual.ts'
import { loadLastRelease, type Start } from './last-release.ts'
import { DEFAULT_LEASE_MS } from './plan.ts'

const anHour = { ttlMs: 3_600_000 }

let startOld: Start
beforeAll(async () => {
  startOld = await loadLastRelease()
})

async function withVoters(count: number) {
  const world = new Deployment(1)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const joinOld = async (options = {}) => {
    const process = startOld(world, options)
    await world.during(process.started)
    await world.advance(1_000)
    return process
  }
  const voters = []
  while (voters.length < count) voters.push(await joinOld())
  return {
    world,
    voters,
    joinOld,
    claim: ({ cluster }, key = 'job') => world.during(cluster.claim(key, anHour)),
    /** Asks for a lock. `at` is set when the work has run. */
    lock: ({ cluster }, name = 'x') => {
      const granted = { at: undefined }
      cluster.lock(name, () => (granted.at = world.now)).catch(() => undefined)
      return granted
    },
  }
}

const codesAt = ({ cluster }) => cluster.health().reasons.map(({ code }) => code)

describe.each(['the default store', 'a coordinator'])('a new process with %s', (store) => {
  const optionsIn = (world) =>
    store === 'a coordinator' ? { coordinator: world.coordinator() } : {}

  it('loses claims at once while a voter is present, and wins them when it has left', async () => {
    const { world, voters, claim } = await withVoters(1)
    const newcomer = await world.join(optionsIn(world))
    const askedAt = world.now
    expect(await claim(newcomer)).toBe(false)
    expect(world.now - askedAt).toBeLessThan(1_000)
    expect(newcomer.warnings.join()).toContain('deciding claims and leases by vote')
    await voters[0].stop()
    await world.advance(100)
    expect(await claim(newcomer)).toBe(true)
  })

  it('gets a free lock only when the last voter has left, and then without a further lease', async () => {
    const { world, voters, lock } = await withVoters(2)
    const newcomer = await world.join(optionsIn(world))
    const granted = lock(newcomer)
    await voters[0].stop()
    await world.advance(2 * DEFAULT_LEASE_MS)
    expect(granted.at).toBeUndefined()
    expect(newcomer.warnings.filter((text) => text.includes('stopped voting'))).toHaveLength(1)
    await voters[1].stop()
    await world.advance(2_000)
    expect(granted.at).toBeDefined()
  })
})

describe('a new process beside voters', () => {
  it('grants nothing for one lease after a voter has failed', async () => {
    const { world, voters, claim, lock } = await withVoters(1)
    const newcomer = await world.join({ leaseMs: 20_000 })
    const granted = lock(newcomer)
    voters[0].powerOff()
    await world.during(new Promise((resolve) => newcomer.cluster.on('fail', resolve)))
    await world.advance(19_000)
    expect([await claim(newcomer), granted.at]).toEqual([false, undefined])
    await world.advance(3_000)
    expect([await claim(newcomer), granted.at]).toEqual([true, expect.any(Number)])
  })

  it('does not wait after the failure of a process that did not vote', async () => {
    const { world, claim } = await withVoters(0)
    const [survivor, other] = [await world.join(), await world.join()]
    other.powerOff()
    await world.during(new Promise((resolve) => survivor.cluster.on('fail', resolve)))
    expect(await claim(survivor)).toBe(true)
  })

  it('recognizes a voter by gossip when no link reaches it', async () => {
    const { world, voters, claim } = await withVoters(1)
    cutLinks(voters[0])
    const newcomer = world.start({ bootstrapTimeoutMs: 2_000 })
    await world.advance(5_000)
    expect([newcomer.cluster.health().ready, await claim(newcomer)]).toEqual([true, false])
  })

  it('loses a claim that was still undecided when a voter won it and left', async () => {
    const { world, voters, claim } = await withVoters(1)
    const newcomer = await world.join()
    const heal = world.defaultStore.cut()
    const late = newcomer.cluster.claim('job', anHour)
    expect(await claim(voters[0])).toBe(true)
    await voters[0].stop()
    heal()
    expect(await world.during(late)).toBe(false)
  })

  it('loses a claim if a voter appears while the store is deciding it', async () => {
    const { world, claim } = await withVoters(0)
    const first = await world.join()
    world.defaultStore.disturb(({ kind }) => {
      if (kind !== 'claim') return undefined
      startOld(world)
      return { answerDelayMs: 1_000 }
    })
    expect(await claim(first)).toBe(false)
  })

  it('waits until the last release has copied the claims of its vote to the coordinator', async () => {
    const { world, voters, joinOld, claim } = await withVoters(1)
    const coordinator = world.coordinator()
    expect(await claim(voters[0])).toBe(true)
    const copier = await joinOld({ coordinator })
    await voters[0].stop()
    const newcomer = await world.join({ coordinator })
    expect(await claim(newcomer, 'other')).toBe(false)
    await world.advance(2 * DEFAULT_LEASE_MS)
    expect(codesAt(copier)).toEqual([])
    expect([await claim(newcomer), await claim(newcomer, 'other')]).toEqual([false, true])
  })

  it('is healthy until it asks for a claim, and again when the voters have left', async () => {
    const { world, voters, claim } = await withVoters(1)
    const newcomer = await world.join()
    expect(codesAt(newcomer)).toEqual([])
    await claim(newcomer)
    await world.advance(2_000)
    expect(codesAt(newcomer)).toEqual(['coordinator-differs'])
    await voters[0].stop()
    await world.advance(2_000)
    expect(codesAt(newcomer)).toEqual([])
  })
})

describe('voters', () => {
  it('go on at once while new processes join, ask for their lock, and lose power', async () => {
    const { world, voters, claim, lock } = await withVoters(1)
    const { lease } = await world.during(hold(voters[0].cluster, 'held'))
    const expectPrompt = async (name: string) => {
      const askedAt = world.now
      expect(await claim(voters[0], name)).toBe(true)
      await world.during(voters[0].cluster.lock('x', () => undefined))
      expect(world.now - askedAt).toBeLessThan(1_000)
    }
    const newcomers = [await world.join(), await world.join()]
    for (const each of newcomers) lock(each)
    await world.advance(2 * DEFAULT_LEASE_MS)
    await expectPrompt('beside them')
    for (const each of newcomers) each.powerOff()
    await world.advance(2 * DEFAULT_LEASE_MS)
    await expectPrompt('without them')
    expect(lease.signal.aborted).toBe(false)
  })

  it('hand a singleton to each other at once, although a new process is the youngest', async () => {
    const { world, voters } = await withVoters(2)
    const all = [...voters, await world.join()]
    const { runs } = singletonOn(all.map(({ cluster }) => cluster))
    await world.advance(5_000)
    const holder = voters.find(({ cluster }) => cluster === runs[0].cluster)
    const other = voters.find((each) => each !== holder)
    void holder.stop()
    await world.advance(500)
    expect(runs.map(({ cluster }) => cluster.self.name)).toEqual([holder.name, other.name])
  })

  it('wait in a rollback until the process with the default store has left', async () => {
    const { world, joinOld, lock } = await withVoters(0)
    const holder = await world.join()
    const { lease, release } = await world.during(hold(holder.cluster))
    const granted = lock(await joinOld())
    await world.advance(4 * DEFAULT_LEASE_MS)
    expect([granted.at, lease.signal.aborted]).toEqual([undefined, false])
    await world.during(release())
    await holder.stop()
    await world.advance(2 * DEFAULT_LEASE_MS)
    expect(granted.at).toBeDefined()
  })
})

it('the last release takes a new process for an agent only beside voters', async () => {
  const { world, voters, joinOld } = await withVoters(1)
  const coordinator = world.coordinator()
  const { node } = await joinOld({ coordinator })
  const { name } = await world.join({ coordinator })
  expect(node.view.isAgent(name)).toBe(true)
  await voters[0].stop()
  await world.advance(2 * DEFAULT_LEASE_MS)
  expect(node.view.isProcess(name)).toBe(true)
})

describe('the start of a process without a store', () => {
  function startWithoutStore(world) {
    world.defaultStore = undefined
    return world.during(world.start().started)
  }

  const refusal = { code: 'ERR_CONFIG', message: expect.stringContaining('HEARSAY_COORDINATOR') }

  it.each([
    ['won a claim', (cluster) => cluster.claim('job', anHour)],
    ['taken a lock', (cluster) => cluster.lock('x', () => undefined)],
  ])('rejects if one of the voters has %s', async (_name, use) => {
    const { world, voters } = await withVoters(2)
    await world.during(use(voters[1].cluster))
    await expect(startWithoutStore(world)).rejects.toMatchObject(refusal)
  })

  it('rejects if a voter has lost a claim to one that has left since', async () => {
    const { world, voters, claim } = await withVoters(2)
    expect([await claim(voters[0]), await claim(voters[1])]).toEqual([true, false])
    await voters[0].stop()
    await expect(startWithoutStore(world)).rejects.toMatchObject(refusal)
  })

  it('resolves if the voters have used neither claims nor locks', async () => {
    const { world } = await withVoters(2)
    await startWithoutStore(world)
    await world.advance(2_000)
    expect(world.processes.flatMap(codesAt)).toEqual([])
  })

  it('resolves if a voter does not answer', async () => {
    const { world, voters } = await withVoters(2)
    voters[1].block(60_000)
    const startedAt = world.now
    await startWithoutStore(world)
    expect(world.now - startedAt).toBeLessThan(10_000)
  })
})
