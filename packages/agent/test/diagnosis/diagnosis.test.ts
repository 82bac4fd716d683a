import { channels, type Member } from '@hearsay/memberlist'
import { StoreUse } from 'hearsay/internal'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { Diagnosis } from '../../src/daemon/diagnosis/diagnosis.ts'
import { FailureTracker } from '../../src/daemon/diagnosis/failure-tracker.ts'
import type { Report } from '../../src/daemon/diagnosis/report.ts'
import { memberJson } from '../../src/daemon/events/member-json.ts'
import type { Peers } from '../../src/daemon/network/links.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { FakeStore } from '../fakes/fake-store.ts'

ignoreStalls()

const links = { port: 8_946, lowest: 1, highest: 1, isStuck: false }
const agentAt = (name: string, more: Partial<Member> = {}) =>
  memberOf(name, { speaks: { map: true, links }, since: Date.now() - 60_000, ...more })

/**
 * Creates a diagnosis for an agent with these members, which reply to its requests with `answers`.
 */
function diagnosisOf(
  members: readonly Member[],
  answers: Readonly<Record<string, unknown>> = {},
  onCutOff: (isCutOff: boolean) => void = () => {},
) {
  const list = new FakeMemberlist(members)
  const failures = new FailureTracker({ list, forgetAfterMs: 1e12, onForgotten: () => {} })
  const asked: string[] = []
  const own = new Map<string, () => unknown>()
  const peers: Peers = {
    names: members.filter(({ state }) => state === 'alive').map(({ name }) => name),
    ask: async (member, question) => {
      asked.push(`${member} ${question}`)
      return answers[member]
    },
    answer: (question, _accepts, answer) => own.set(question, () => answer(undefined, 'b')),
  }
  const isDataGone = () => false
  const parts = { list, failures, store: new FakeStore(), peers, isDataGone, onCutOff }
  const diagnosis = new Diagnosis({ ...parts, http: () => undefined })
  onTestFinished(() => {
    diagnosis[Symbol.dispose]()
    failures[Symbol.dispose]()
  })
  return { asked, list, failures, own, diagnosis }
}

const report = (more: Partial<Report> = {}): Report => ({
  now: Date.now(),
  sees: [],
  roundTrips: [],
  lost: [],
  flapping: [],
  namesakes: [],
  strangers: [],
  tcpOnly: [],
  ...more,
})

test('The keys of the members are those that they report, and a suspect is not waited for', async () => {
  const ids = ['46b8d8fae57da201']
  const members = [agentAt('new'), agentAt('old'), agentAt('silent'), agentAt('suspect')]
  const answers = { new: report({ keyIds: ids }), old: report() }
  const { asked, diagnosis } = diagnosisOf(members, answers)
  members[3].state = 'suspect'
  expect(await diagnosis.keysOfMembers()).toEqual([{ name: 'new', ids }])
  expect(asked).not.toContain('suspect hearsay:sees')
})

test('The members that are down have failed, or have left and are neither back nor part of an application', () => {
  const { diagnosis, list } = diagnosisOf([])
  const application = { speaks: { links: { ...links, storeUse: StoreUse.harmless + 1 } } }
  list.tell({ type: 'leave', member: agentAt('stopped') })
  list.tell({ type: 'leave', member: agentAt('replaced', application) })
  list.tell({ type: 'leave', member: agentAt('back') })
  list.tell({ type: 'join', member: agentAt('back') })
  list.tell({ type: 'fail', member: agentAt('crashed', { state: 'failed' }), from: 'a' })
  expect(diagnosis.downMembers()).toEqual(['crashed', 'stopped'])
})

test("The check before a key change remembers each member's HTTP address, which the advice after a slip needs", async () => {
  const answers = { b: report({ keyIds: ['46b8d8fae57da201'], http: '127.0.0.1:4001' }) }
  const { diagnosis } = diagnosisOf([agentAt('b')], answers)
  await diagnosis.keysOfMembers()
  answers.b = undefined
  expect((await diagnosis.view()).http).toEqual({ b: '127.0.0.1:4001' })
})

describe('The cluster view that the diagnosis collects', () => {
  test("combines the members' reports, and leaves out a member that does not answer", async () => {
    const sees = [{ name: 'c', state: 'suspect' as const, sinceMs: 1_500, by: ['b'] }]
    const answers = { b: report({ knows: ['self', 'b', 'c'], sees }), c: undefined }
    const { diagnosis } = diagnosisOf([agentAt('b'), agentAt('c')], answers)
    const view = await diagnosis.view()
    expect(view.members).toEqual(['b', 'c', 'self'])
    expect(view.sees).toEqual({
      self: {},
      b: { c: { state: 'suspect', sinceMs: 1_500, by: ['b'] } },
    })
    expect(view.verdicts).toEqual([])
  })

  test('includes reports from application processes, which have fewer fields than reports from agents', async () => {
    const sees = [{ name: 'c', state: 'failed', sinceMs: 900 }]
    const { diagnosis } = diagnosisOf([agentAt('b'), agentAt('c')], {
      b: { now: Date.now(), sees },
    })
    expect((await diagnosis.view()).sees['b']).toEqual({ c: { state: 'failed', sinceMs: 900 } })
  })

  test('shows when one member has never seen another member', async () => {
    const { diagnosis } = diagnosisOf([agentAt('b'), agentAt('c')], {
      b: report({ knows: ['b', 'self'] }),
    })
    expect((await diagnosis.view()).sees['b']).toEqual({ c: { state: 'never', sinceMs: 0 } })
  })

  test.each([
    ['not a report', 'hello'],
    ['over the size limit', report({ knows: Array.from({ length: 300 }, (_, at) => `m${at}`) })],
    ['malformed and uses the name __proto__', JSON.parse('{"now":1,"sees":{"__proto__":1}}')],
  ])('ignores an answer that is %s', async (_, answer) => {
    const { diagnosis } = diagnosisOf([agentAt('b')], { b: answer })
    expect(Object.keys((await diagnosis.view()).sees)).toEqual(['self'])
  })

  test('is collected only once when several callers ask for it at the same time', async () => {
    const { asked, diagnosis } = diagnosisOf([agentAt('b')], { b: report() })
    expect(await diagnosis.view()).toBe(await diagnosis.view())
    expect(asked).toEqual(['b hearsay:sees'])
  })

  test("drops a member's HTTP address when that member leaves", async () => {
    const answers = { b: report({ http: '10.0.0.2:4001' }) }
    const { list, diagnosis } = diagnosisOf([agentAt('b')], answers)
    expect((await diagnosis.view()).http).toEqual({ b: '10.0.0.2:4001' })
    // Another process takes the name, and sends no report.
    list.tell({ type: 'leave', member: agentAt('b', { state: 'left' }) })
    answers.b = undefined
    diagnosis.outdate()
    expect((await diagnosis.view()).http).toEqual({})
  })

  test('is reported to other agents on request', async () => {
    const failed = agentAt('c', { state: 'failed' })
    const { own } = diagnosisOf([agentAt('b', { roundTripMs: 0.5 }), failed])
    expect(own.get('hearsay:sees')?.()).toMatchObject({
      knows: ['self', 'b', 'c'],
      roundTrips: [['b', 0.5]],
      sees: [{ name: 'c', state: 'failed' }],
    })
  })
})

describe('An agent that gets no answer from any member', () => {
  test('reports that it is probably cut off, before any member counts as failed', async () => {
    const others = ['b', 'c', 'd'].map((name) => agentAt(name, { host: `${name}.invalid` }))
    const found: boolean[] = []
    const { diagnosis } = diagnosisOf(others, {}, (isCutOff) => found.push(isCutOff))
    expect((await diagnosis.view()).verdicts).toMatchObject([
      { code: 'cut-off', members: ['self'] },
    ])
    expect(found).toEqual([true])
  })
})

describe('An agent that started after a member failed', () => {
  test("learns of the failure from another agent's report", async () => {
    const gone = memberJson(memberOf('gone', { port: 9 }))
    const sees = [{ name: 'gone', state: 'failed' as const, sinceMs: 9_000, heardMs: 12_000 }]
    const { failures, diagnosis } = diagnosisOf([agentAt('b')], {
      b: report({ lost: [gone], sees }),
    })
    await diagnosis.view()
    expect(failures.find('gone')).toMatchObject({ state: 'failed', lastSeenBy: 'b' })
  })
})

describe('A process with a different gossip key', () => {
  const warned = (list: FakeMemberlist) =>
    list.tell({
      type: 'warning',
      code: 'undecryptable',
      text: 'Another key.',
      host: '10.0.0.3',
      // The source port of the stream with which the process tried to join.
      port: 32_906,
    })
  const codes = async (diagnosis: Diagnosis) =>
    (await diagnosis.view()).verdicts.map(({ code }) => code)

  test('is reported by the diagnosis until it joins the cluster successfully', async () => {
    vi.useFakeTimers({ toFake: ['Date', 'performance'] })
    onTestFinished(() => void vi.useRealTimers())
    const { list, diagnosis } = diagnosisOf([])
    warned(list)
    list.allMembers.push(memberOf('b', { host: '10.0.0.2', since: Date.now() - 9_000 }))
    expect(await codes(diagnosis)).toEqual(['wrong-key'])
    vi.advanceTimersByTime(2_000)
    list.allMembers.push(memberOf('c', { host: '10.0.0.3', since: Date.now() }))
    channels.probe.publish({ member: 'self', to: 'c', roundTripMs: 1 })
    expect(await codes(diagnosis)).toEqual([])
  })
})

describe('The history of state changes', () => {
  test("merges the logs of all members in time order, after converting their timestamps to the local agent's clock", async () => {
    const reported = [{ ageMs: 5_000, member: 'c', state: 'suspect', by: 'b' }]
    const { list, diagnosis } = diagnosisOf([agentAt('b'), agentAt('c')], {
      b: reported,
      c: 'nonsense',
    })
    list.tell({ type: 'fail', member: agentAt('c', { state: 'failed' }), from: 'b' })
    const { changes } = await diagnosis.changes()
    expect(changes.map(({ time: _, ...change }) => change)).toEqual([
      { observer: 'b', member: 'c', state: 'suspect', by: 'b' },
      { observer: 'self', member: 'c', state: 'failed', by: 'b' },
    ])
  })
})

test.each([
  [['b', 'c'], true],
  [['b'], false],
])(
  'When all of its peers (%j) hang for 5 s, an agent considers itself cut off only if it has more than one peer (cut off: %s)',
  async (names, expected) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const answers = {}
    const found = []
    const { failures, diagnosis } = diagnosisOf(
      names.map((name) => agentAt(name)),
      answers,
      (is) => found.push(is),
    )
    // The ports of a process that hangs are open, so no verdict blames the network.
    vi.spyOn(diagnosis, 'view').mockResolvedValue({ verdicts: [] })
    vi.spyOn(failures, 'hasUnansweredProbes', 'get').mockReturnValue(true)
    await vi.advanceTimersByTimeAsync(4_000)
    expect(found).not.toContain(true)
    await vi.advanceTimersByTimeAsync(1_000)
    expect(found.at(-1)).toBe(expected)
    answers.b = report()
    await vi.advanceTimersByTimeAsync(1_000)
    expect(found.at(-1)).toBe(false)
  },
)
