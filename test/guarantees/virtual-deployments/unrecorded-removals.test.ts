// @module-tag slow
import { describe, expect, it, onTestFinished } from 'vitest'
import { drawCoordinatorPlan } from './draw-coordinator-plan.ts'
import { Excuses } from './excuses.ts'
import { Fleet } from './fleet.ts'

const EXCUSE = 'removalUnrecorded'
const NONE = [undefined, undefined]
const plan = {
  ...drawCoordinatorPlan(1),
  ...{ size: 1, minimum: 1, hasCoordinator: true, leasesMs: [8_000], keeps: 'nothing' },
  ...{ roundTripMs: 0, dnsLagMs: 0, hasWrongClocks: false },
}

/** One process runs with the coordinator, and is replaced by a voter in the given way. */
async function remove(how: 'stop first' | 'overlap' | 'overlap in an outage' | 'never used') {
  const fleet = new Fleet(1, plan)
  const excuses = new Excuses(fleet)
  const { world } = fleet
  onTestFinished(() => world[Symbol.asyncDispose]())
  const start = async (usesCoordinator: boolean, durationMs = 10_000) => {
    fleet.usesCoordinator = usesCoordinator
    const replica = fleet.start()
    await world.advance(durationMs)
    return replica
  }
  const old = await start(how !== 'never used')
  if (how === 'stop first') await world.during(fleet.stop(old))
  if (how === 'overlap in an outage') {
    fleet.episode = { faults: ['coordinator outage'] }
    fleet.coordinator.cut()
  }
  const voter = await start(false)
  if (how !== 'stop first') await world.during(fleet.stop(old))
  fleet.coordinator.restore()

  /** The excuses for a lease and for a claim, if `one` got its own at that time. */
  const judge = (one, other, at = fleet.now) => {
    const deed = (replica, askedAt) => {
      const times = { askedAt, doneAt: askedAt, grantedAt: askedAt }
      return { replica, ...times, knownSince: new Map([[replica, askedAt]]), isAtPeers: true }
    }
    const [first, second] = [deed(other, other.startedAt + 1), deed(one, at)]
    return [excuses.forHolders(first, second), excuses.forClaim(first, second)]
  }
  const setMark = (isEstablished: boolean) => {
    const { records } = fleet.coordinator
    for (const [app, record] of records) records.set(app, { ...record, isEstablished })
  }
  return { fleet, start, old, voter, judge, setMark }
}

describe('when a deploy removes the coordinator, the checker', () => {
  it.each(['stop first', 'overlap in an outage'])(
    'tolerates that a new process wins a claim or lease a second time if the database has no record of the removal (scenario: %s)',
    async (how) => {
      const { fleet, start, voter, judge } = await remove(how)
      fleet.world.partition([voter.process])
      const newcomer = await start(true, 1_000)
      expect(await fleet.world.during(newcomer.cluster.claim('job', { ttlMs: 60_000 }))).toBe(true)
      expect(judge(newcomer, voter)).toEqual([EXCUSE, EXCUSE])
    },
  )

  it.each(['overlap', 'never used'])(
    'reports a violation if a new process wins a claim or lease a second time and the database is not out of date (scenario: %s)',
    async (how) => {
      const { start, voter, judge } = await remove(how)
      expect(judge(await start(true, 0), voter)).toEqual(NONE)
    },
  )

  it('reports two winners as a violation if a process noticed the removal but neither recorded it in the database nor warned', async () => {
    const { start, voter, judge, setMark } = await remove('overlap')
    setMark(true)
    expect(judge(await start(true, 0), voter)).toEqual(NONE)
  })

  it('reports two winners as a violation if the coordinator is added again with an empty database', async () => {
    const { start, voter, judge, setMark } = await remove('stop first')
    setMark(false)
    expect(judge(await start(true, 0), voter)).toEqual(NONE)
  })

  it('tolerates two winners only if one is a new process with the coordinator and the other runs without it', async () => {
    const { start, old, voter, judge } = await remove('stop first')
    const otherVoter = await start(false)
    const [one, other] = [await start(true, 0), await start(true, 0)]
    expect(judge(one, other)).toEqual(NONE)
    expect(judge(one, old)).toEqual(NONE)
    expect(judge(otherVoter, voter)).toEqual(NONE)
  })

  it('reports two claim winners as soon as the new process has met a peer without a coordinator, but tolerates two lease holders for one more lease duration', async () => {
    const { fleet, start, voter, judge } = await remove('stop first')
    const newcomer = await start(true, 3_000)
    expect(judge(newcomer, voter)).toEqual(NONE)
    expect(judge(newcomer, voter, newcomer.startedAt)).toEqual([EXCUSE, EXCUSE])
    await fleet.world.advance(8_000)
    expect(judge(newcomer, voter, newcomer.startedAt)).toEqual([undefined, EXCUSE])
  })
})
