import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { forgetStep, steps } from '../../src/daemon/diagnosis/advice.ts'
import { reportSchema } from '../../src/daemon/diagnosis/report.ts'
import { verdictsOf } from '../../src/daemon/diagnosis/verdicts.ts'
import { FakeInspector } from '../fakes/fake-inspector.ts'

const dueAt = Date.parse('2030-01-01T03:00:00.000Z')

function verdicts(work: object, reasons: object[] = [], now = dueAt + 3_600_000) {
  const health = { status: reasons.length > 0 ? 'degraded' : 'healthy', reasons }
  const reports = new Map([['web-1', reportSchema.parse({ now, sees: [], health })]])
  const launch = { by: 'kubernetes', name: 'web-1', pid: 1 }
  const members = new Map([
    ['web-1', { host: '10.0.0.1', port: 1, sinceMs: 0, hasLinks: true, launch }],
  ])
  return verdictsOf({
    now,
    self: 'web-1',
    members,
    reports,
    reach: new Map(),
    clocks: new Map(),
    work,
  })
}

test('the diagnosis reports a lock with waiters, a stuck object and a failed job, each with recommended steps', () => {
  const found = verdicts(new FakeInspector().overview, [
    { code: 'object-stuck', message: 'Stuck.' },
  ])
  expect(found.map(({ code, text }) => [code, text])).toEqual([
    ['lock-held', '2 calls wait for the lock "invoice:\u001b[2J7", which web-1 holds.'],
    ['object-stuck', 'The object "chat/room-7" is stuck at web-1.'],
    ['job-failed', 'The last run of the job "report" failed at web-1.'],
  ])
  expect(found[0].steps.map(({ command }) => command)).toEqual([
    "hearsay locks $'invoice:\\x1b[2J7'",
    undefined,
    'kubectl delete pod web-1',
  ])
})

test.each(['a\nb', "it's\t\\n", '锁\u202e\u001bf', 'a b;c'])(
  'a suggested command quotes the name %j so that it survives both the local shell and ssh',
  { tags: 'slow' },
  (name) => {
    needs('shell')
    const stubs =
      'hearsay() { printf %s "$2"; }; df() { printf %s "$2"; }; ssh() { shift; eval "$*"; }'
    const place = { host: '10.0.0.1' }
    for (const { command } of [forgetStep([name]), steps.store(name, place)[0]]) {
      expect(command).toMatch(/^[ -~]+$/)
      expect(execFileSync('bash', ['-c', `${stubs}; ${command}`]).toString()).toBe(name)
    }
  },
)

test('the diagnosis reports a singleton once it has failed to start three times', () => {
  const failing = (failedStarts) =>
    verdicts({ singletons: [{ name: 'indexer', holder: 'web-1', heldMs: 9_000, failedStarts }] })
  expect(failing(2)).toEqual([])
  expect(failing(3)).toMatchObject([
    {
      code: 'singleton-failing',
      text: 'The singleton "indexer" keeps failing at web-1.',
      steps: [{}, { command: 'hearsay jobs indexer' }, { command: 'kubectl delete pod web-1' }],
    },
  ])
})

test('the diagnosis suggests no command for a member whose name contains a NUL byte, because a shell would truncate the name', () => {
  expect(forgetStep(['web\0-1'])).toEqual({
    text: 'If it will not return, dismiss it.',
  })
})

test('the diagnosis does not report a lock without waiters, or a job that failed more than a week ago', () => {
  const { locks, jobs } = new FakeInspector().overview
  expect(
    verdicts({ locks: [{ ...locks[0], waiting: 0 }], jobs }, [], dueAt + 8 * 86_400_000),
  ).toEqual([])
})

test.each([
  [['running', 'lost'], ['job-lost']],
  [['undecided', 'done'], ['job-lost']],
  [['running', 'done', 'failed'], []],
])(
  'when the runs of a scheduled job have the outcomes %j, the diagnosis gives the verdicts %j',
  (outcomes, codes) => {
    const runs = outcomes.map((outcome) => ({
      scheduledAt: new Date(dueAt).toISOString(),
      member: 'web-1',
      outcome,
    }))
    expect(verdicts({ jobs: [{ name: 'report', runs }] }).map(({ code }) => code)).toEqual(codes)
  },
)

test('memory pressure is diagnosed as "memory-pressure", and other health problems as "degraded"', () => {
  const pressure = { code: 'memory-pressure', message: 'The maps take 90 %.' }
  expect(verdicts({}, [pressure])).toMatchObject([
    { code: 'memory-pressure', why: 'web-1: The maps take 90 %.' },
  ])
  expect(verdicts({}, [pressure, { code: 'link-unreachable', message: 'No link.' }])).toMatchObject(
    [{ code: 'degraded', steps: [{ text: 'web-1: No link.' }] }, { code: 'memory-pressure' }],
  )
})

test('a process whose calls fail for lack of a coordinator gets one verdict, which names the variable', () => {
  const found = verdicts({}, [{ code: 'coordinator-missing', message: 'Set a coordinator.' }])
  expect(found).toMatchObject([
    { code: 'coordinator-missing', text: 'web-1 needs a coordinator.', members: ['web-1'] },
  ])
  expect(found[0].steps[0].text).toContain('HEARSAY_COORDINATOR')
})
