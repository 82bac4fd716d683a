import { describe, expect, it } from 'vitest'
import { checkers } from './checkers/all.ts'
import type { Evidence } from './evidence.ts'
import { faultNames } from './faults/all.ts'
import { type Deed, Ledger, type Line } from './ledger.ts'
import { drawPlan } from './plan.ts'
import { describeKeys, Timeline } from './report.ts'
import { drawShape, LARGE, smallShapes } from './shape.ts'

const NOW = Date.now()
const MEMBERS = ['n1', 'n2']

/** What clients of n1 did an hour ago, one after the other, and were told. */
function told(...deeds: (Partial<Deed> & { status?: number; holders?: string[] })[]): Line[] {
  const ledger = new Ledger()
  return deeds.map(({ status = 200, holders = [], ...deed }, index) => {
    const line = ledger.begin({ key: 'a', member: 'n1', isDelete: false, ttlMs: 0, ...deed })
    const version = status === 200 ? `${index + 1}` : undefined
    ledger.answered(line, { status, version, body: Buffer.from(JSON.stringify({ holders })) })
    return Object.assign(line, { askedAt: NOW - 3_600_000, answeredAt: NOW - 3_600_000 })
  })
}

/** Both members hold these lines, each for its key, but for what is said of n2. */
function evidence(lines: Line[], held: number[], atN2 = held): Evidence {
  const replica = (ids: number[]) =>
    new Map(ids.map((id) => [lines[id - 1]?.key ?? 'a', { version: `${id}`, line: id }] as const))
  return {
    lines,
    hasLies: false,
    replicas: new Map([
      ['n1', replica(held)],
      ['n2', replica(atN2)],
    ]),
    read: { from: NOW, to: NOW },
    failures: [],
    disturbances: [],
    peaks: new Map(),
    seen: [],
  }
}

/** The names of the checkers that complain. */
function complaining(found: Evidence): string[] {
  return Object.entries(checkers)
    .filter(([, check]) => check(found).length > 0)
    .map(([name]) => name)
}

describe('The checkers of the chaos suite', () => {
  it('report nothing if the replicas reflect the latest write or delete of a key', () => {
    expect(complaining(evidence(told({}, {}), [2]))).toEqual([])
    expect(complaining(evidence(told({}, { isDelete: true }), []))).toEqual([])
  })

  it('report replicas that differ', () => {
    expect(complaining(evidence(told({}, { status: 0 }), [1], [2]))).toEqual(['equal replicas'])
  })

  it('report a lost acknowledged write, unless all members that had it lost their disks', () => {
    const lines = told({ holders: ['n2'] })
    expect(complaining(evidence(lines, []))).toEqual(['nothing lost'])
    const ledger = Object.assign(new Ledger(), { lines })
    ledger.diskWentBack('n1', NOW)
    expect(complaining(evidence(lines, []))).toEqual(['nothing lost'])
    ledger.diskWentBack('n1', 0)
    expect(complaining(evidence(lines, []))).toEqual(['nothing lost'])
    ledger.diskWentBack('n2', 0)
    expect(complaining(evidence(lines, []))).toEqual([])
  })

  it('do not count a member as holding a write if its disk was rolled back during that write', () => {
    const ledger = new Ledger()
    const line = ledger.begin({ key: 'a', member: 'n1', isDelete: false, ttlMs: 0 })
    ledger.diskWentBack('n2', 0)
    const body = Buffer.from('{"holders":["n2","n3"]}')
    ledger.answered(line, { status: 200, version: '1', body })
    expect([...line.holders]).toEqual(['n1', 'n3'])
  })

  it('report a lost write if it followed a delete, but not if the delete may have happened after it', () => {
    expect(complaining(evidence(told({ isDelete: true }, {}), []))).toEqual(['nothing lost'])
    expect(complaining(evidence(told({}, { isDelete: true, status: 0 }), []))).toEqual([])
    expect(complaining(evidence(told({}, { isDelete: true, status: 507 }), []))).toEqual([
      'nothing lost',
    ])
  })

  it('let the delete of an absent key beat a concurrent write, but not a later one', () => {
    const stampedAt = 0x01a2d2c717dc
    const judge = (writeAnswerMs: number, deleteAnswerMs: number) => {
      const lines = told({}, { member: 'n2', isDelete: true, status: 404 })
      lines[0].version = '01a2d2c717dc-0000-fc2adb97ebca2fed'
      lines[0].answeredAt = stampedAt + writeAnswerMs
      lines[1].answeredAt = stampedAt + deleteAnswerMs
      return complaining(evidence(lines, []))
    }
    expect(judge(10, 0)).toEqual([])
    expect(judge(10, -1)).toEqual(['nothing lost'])
    // A stamp in the future does not show when the write was made.
    expect(judge(-3_600_000, -3_600_000)).toEqual([])
  })

  it('report a deleted or overwritten value that has returned', () => {
    expect(complaining(evidence(told({}, { isDelete: true }), [1]))).toEqual(['nothing back'])
    expect(complaining(evidence(told({}, {}), [1]))).toEqual(['nothing back'])
  })

  it('report a key that disappears before its time to live ends, or stays afterwards', () => {
    const [twoHours, minute] = [7_200_000, 60_000]
    expect(complaining(evidence(told({ ttlMs: twoHours }), [1]))).toEqual([])
    expect(complaining(evidence(told({ ttlMs: twoHours }), []))).toEqual(['nothing lost'])
    expect(complaining(evidence(told({ ttlMs: minute }), []))).toEqual([])
    expect(complaining(evidence(told({ ttlMs: minute }), [1]))).toEqual([
      'nothing stays after its end',
    ])
  })

  it('report an HTTP response that contradicts the content of the replicas', () => {
    expect(complaining(evidence(told({ status: 507 }), [1]))).toEqual(['true answers'])
    expect(complaining(evidence(told({ before: '1' }), [1]))).toEqual(['true answers'])
    const nobodys = new Map([['a', { version: '1', line: 0 }]])
    const replicas = new Map(MEMBERS.map((name) => [name, nobodys]))
    expect(complaining({ ...evidence(told({}), [1]), replicas })).toEqual(['true answers'])
    const value = { version: '1', line: 1 }
    const underTwoKeys = new Map([
      ['a', value],
      ['b', value],
    ])
    const doubled = new Map(MEMBERS.map((name) => [name, underTwoKeys]))
    const judge = (hasLies: boolean) =>
      complaining({ ...evidence(told({}), [1]), replicas: doubled, hasLies })
    expect([judge(false), judge(true)]).toEqual([['true answers'], []])
    const seen = ['n1 said that n2 has a, and n2 has not']
    expect(complaining({ ...evidence([], []), seen })).toEqual(['true answers'])
  })

  it('report a member that was declared failed although no recent fault affected it', () => {
    const failures = [{ at: NOW, observer: 'n1', subject: 'n2' }]
    const touched = (who: string, to: number) => ({ who: [who], from: NOW - 90_000, to })
    const judge = (who: string, to: number) =>
      complaining({ ...evidence([], []), failures, disturbances: [touched(who, to)] })
    expect(judge('n3', NOW)).toEqual(['no false failure'])
    expect(judge('n2', NOW - 80_000)).toEqual(['no false failure'])
    expect(judge('n2', NOW)).toEqual([])
  })

  it('report a process that used more memory than the Kubernetes manifests allow', () => {
    const peaks = new Map([['n1', 600 * 1_024 * 1_024]])
    expect(complaining({ ...evidence([], []), peaks })).toEqual(['memory bounded'])
  })
})

describe('The cluster that is chosen for a chaos round', () => {
  const shapes = Array.from({ length: 200 }, (_, seed) => drawShape(seed))

  it('cycles through two, three and five members, and covers every configuration across the seeds', () => {
    expect(shapes.slice(0, 3).map(({ size }) => size)).toEqual([2, 3, 5])
    expect(new Set(shapes)).toEqual(new Set([LARGE, ...smallShapes]))
  })
})

describe('The fault plan of a chaos round', () => {
  const names = ['n1', 'n2', 'n3', 'n4', 'n5']
  const plans = Array.from({ length: 200 }, (_, seed) => drawPlan(seed, names, faultNames))

  it('is the same for the same seed', () => {
    expect(plans.map((_, seed) => drawPlan(seed, names, faultNames))).toEqual(plans)
  })

  it("covers every kind of fault across the seeds, and never has two simultaneous faults on one member's disk", () => {
    expect(new Set(plans.flat().map(({ fault }) => fault))).toEqual(new Set(faultNames))
    const ofDisk = new Set(['wipe', 'rollback', 'copies', 'full', 'kill', 'move'])
    for (const plan of plans) {
      const steps = plan.filter(({ fault }) => ofDisk.has(fault))
      for (const [index, one] of steps.entries()) {
        const during = steps.slice(index + 1).filter(({ at }) => at <= one.at + one.forMs)
        const who = during.flatMap((other) => other.who)
        expect(who.filter((name) => one.who.includes(name))).toEqual([])
      }
    }
  })
})

describe('The report of a failed chaos round', () => {
  it('shows the writes to a key that a checker complained about, and the members that hold it', () => {
    const lost = evidence(told({ key: 'once/1' }, { key: 'once/2' }), [1, 2], [1])
    const report = describeKeys(checkers['nothing lost'](lost), lost, new Timeline())
    expect(report).toEqual([
      'once/2: n1 {"version":"2","line":2}, n2 undefined',
      expect.stringContaining('"outcome":"written","version":"2","holders":["n1"]'),
    ])
  })

  it('keeps a rare event among a flood of other events', () => {
    const timeline = new Timeline()
    for (let count = 0; count < 1_000; count++) {
      timeline.addEvent('n1', { event: 'warning', code: 'undecryptable' })
    }
    timeline.addEvent('n1', { event: 'fail', member: { name: 'n2' }, from: 'n3' })
    expect(timeline.lines).toHaveLength(9)
    expect(timeline.lines.at(-1)).toContain('n1 fail n2 {"from":"n3"}')
  })
})
