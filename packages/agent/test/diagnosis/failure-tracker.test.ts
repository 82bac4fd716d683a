import { channels, Keyring, type MemberState } from '@hearsay/memberlist'
import { describe, expect, onTestFinished, test } from 'vitest'
import { FailureTracker } from '../../src/daemon/diagnosis/failure-tracker.ts'
import { memberJson } from '../../src/daemon/events/member-json.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { fakeNow } from '../fakes/fake-now.ts'

const dayMs = 86_400_000

function trackerOf(...names: readonly string[]) {
  const list = new FakeMemberlist(names.map((name, index) => at(name, index)))
  const clock = { now: dayMs }
  fakeNow(Date, () => clock.now)
  const forgotten: string[] = []
  const failures = new FailureTracker({
    list,
    forgetAfterMs: 7 * dayMs,
    onForgotten: ({ name }) => forgotten.push(name),
  })
  onTestFinished(() => failures[Symbol.dispose]())
  const tell = (type: 'join' | 'leave' | 'fail' | 'forget', name: string, port?: number) => {
    const states = { join: 'alive', leave: 'left', fail: 'failed', forget: 'failed' } as const
    const state: MemberState = states[type]
    const known = list.member(name) ?? at(name, 0)
    const member = { ...known, state, since: clock.now, ...(port !== undefined && { port }) }
    list.allMembers = list.allMembers.filter((each) => each.name !== name)
    if (type !== 'forget') list.allMembers.push(member)
    list.tell(type === 'fail' ? { type, member, from: 'c' } : { type, member })
  }
  /** Makes that member answer one of our probes. */
  const answer = (to: string) => channels.probe.publish({ member: 'self', to, roundTripMs: 1 })
  const failed = () => failures.failed.map(({ name }) => name)
  return { answer, clock, failed, forgotten, list, failures, tell }
}

function at(name: string, index: number) {
  return memberOf(name, { port: 8_000 + index, roundTripMs: 2 })
}

describe('A failed member', () => {
  test('stays listed after the gossip layer has forgotten it, and its entry says when it failed and which member saw it last', () => {
    const { answer, clock, failures, tell } = trackerOf('b', 'c')
    answer('b')
    clock.now += 5_000
    tell('fail', 'b')
    clock.now += dayMs
    tell('forget', 'b')
    expect(failures.find('b')).toMatchObject({
      state: 'failed',
      since: new Date(dayMs + 5_000).toISOString(),
      lastSeenBy: 'self',
      lastSeen: new Date(dayMs).toISOString(),
    })
    expect(failures.members.map(({ name }) => name)).toEqual(['self', 'c', 'b'])
  })

  test('is shown without its last round-trip time', () => {
    const { failures, tell } = trackerOf('b')
    expect(failures.find('b')).toHaveProperty('roundTripMs', 2)
    tell('fail', 'b')
    expect(failures.find('b')).not.toHaveProperty('roundTripMs')
  })

  test.each(['join', 'leave'] as const)('no longer counts as failed after a %s event', (type) => {
    const { answer, failed, tell } = trackerOf('b')
    answer('b')
    tell('fail', 'b')
    expect(failed()).toEqual(['b'])
    tell(type, 'b')
    expect(failed()).toEqual([])
  })

  test('that never answered a probe is dropped as soon as the gossip layer forgets it', () => {
    const { failed, tell } = trackerOf('b')
    tell('fail', 'b')
    expect(failed()).toEqual(['b'])
    tell('forget', 'b')
    expect(failed()).toEqual([])
  })

  test('that never answered a probe is still remembered if gossip is encrypted, because its name cannot have been forged', () => {
    const { failed, list, failures, tell } = trackerOf('b')
    list.keyring = new Keyring([new Uint8Array(32)])
    tell('fail', 'b')
    tell('forget', 'b')
    failures.adopt(memberJson(at('c', 1)), dayMs, undefined)
    expect(failed()).toEqual(['b', 'c'])
  })

  test('is forgotten after seven days, or when another member takes its address', () => {
    const { answer, clock, failed, forgotten, tell } = trackerOf('b', 'c')
    answer('b')
    answer('c')
    tell('fail', 'b')
    tell('fail', 'c')
    tell('join', 'd', 8_001)
    expect(failed()).toEqual(['b'])
    clock.now += 7 * dayMs + 1
    expect(failed()).toEqual([])
    expect(forgotten).toEqual(['c', 'b'])
  })
})

describe('A member that restarts at its address under a new name', () => {
  const steps = { verdict: (tell) => tell('fail', 'b'), join: (tell) => tell('join', 'new', 8_000) }

  test.each([
    ['verdict', 'join'],
    ['join', 'verdict'],
  ])('is forgotten if the %s comes before the %s', async (...order) => {
    const { failed, forgotten, list, tell } = trackerOf('b')
    // The agent's other listeners count failures too, and rely on `fail` before the forgetting.
    list.on('event', ({ type }) => type === 'fail' && forgotten.push('fail'))
    for (const step of order) steps[step](tell)
    await Promise.resolve()
    expect([failed(), forgotten]).toEqual([[], ['fail', 'b']])
  })

  test('is not counted by an agent that starts after both', () => {
    const list = new FakeMemberlist([{ ...at('b', 0), state: 'failed' }, at('new', 0)])
    using failures = new FailureTracker({ list, forgetAfterMs: Infinity, onForgotten: () => {} })
    expect(failures.failed).toEqual([])
  })
})

describe('A failed member that an operator has dismissed', () => {
  test('is hidden even though the gossip layer still knows it, and reappears if it rejoins and fails again', () => {
    const { answer, clock, failed, failures, tell } = trackerOf('b')
    answer('b')
    tell('fail', 'b')
    expect(failures.dismiss('b')).toBe(true)
    expect(failures.dismiss('b')).toBe(false)
    expect(failures.members.map(({ name }) => name)).toEqual(['self'])
    expect(failures.find('b')).toBeUndefined()
    clock.now += 1_000
    tell('join', 'b')
    tell('fail', 'b')
    expect(failed()).toEqual(['b'])
  })

  test('stays hidden when another agent still reports it as failed', () => {
    const { failed, failures } = trackerOf()
    const seen = { by: 'c', at: dayMs - 9_000 }
    const member = memberJson(at('b', 1))
    failures.adopt(member, dayMs - 5_000, seen)
    expect(failed()).toEqual(['b'])
    failures.dismiss('b')
    failures.adopt(member, dayMs - 5_000, seen)
    expect(failed()).toEqual([])
    failures.adopt(member, dayMs + 1, seen)
    expect(failed()).toEqual(['b'])
  })
})

describe('A failure that another agent reports', () => {
  test("is adopted only if this agent's own knowledge does not contradict it", () => {
    const { answer, clock, failed, failures, tell } = trackerOf('b', 'c')
    const seen = { by: 'c', at: dayMs + 3_000 }
    failures.adopt(memberJson(at('b', 0)), dayMs, seen)
    failures.adopt(memberJson(at('never-answered', 7)), dayMs, undefined)
    expect(failed()).toEqual([])
    answer('b')
    clock.now += 4_000
    tell('fail', 'b')
    failures.adopt(memberJson(at('b', 0)), clock.now, seen)
    expect(failures.find('b')).toMatchObject({ lastSeenBy: 'c' })
  })
})

test('With more than a thousand failed members, the oldest failures are forgotten', () => {
  const { failed, failures } = trackerOf()
  for (let index = 0; index < 1_005; index++) {
    failures.adopt(memberJson(at(`m${index}`, index)), dayMs, { by: 'c', at: dayMs })
  }
  expect(failed().length).toBe(1_000)
  expect(failed()[0]).toBe('m5')
})

describe('The failure tracker', () => {
  test('reports possible isolation once the local member itself suspects a peer, and stops when any peer answers a probe', () => {
    const { answer, list, failures } = trackerOf('b', 'c', 'd')
    const doubt = (name: string, from: string) =>
      list.tell({ type: 'suspect', member: list.member(name) ?? list.local, from })
    doubt('b', 'd')
    expect(failures.hasUnansweredProbes).toBe(false)
    doubt('c', 'self')
    expect(failures.hasUnansweredProbes).toBe(true)
    answer('d')
    expect(failures.hasUnansweredProbes).toBe(false)
  })
})
