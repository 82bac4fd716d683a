import { describe, expect, it } from 'vitest'
import { STATES, SwitchMachine } from '../../src/leases/switch/machine.ts'
import { UnregisteredMembers } from '../../src/leases/switch/unregistered.ts'

const DRAIN_MS = 6_500
const names = [
  'hasVoter',
  'isRegistered',
  'hasProvisionalFailure',
  'hasOrphanedLease',
  'hasUncopiedClaims',
  'othersSwitch',
  'isMarked',
  'isCutOff',
  'isReady',
]
const allFacts = Array.from({ length: 2 ** names.length }, (_, bits) =>
  Object.fromEntries(names.map((name, index) => [name, Boolean((bits >> index) & 1)])),
)
const steps = Object.keys(STATES).flatMap((from) =>
  allFacts.map((facts) => {
    const machine = Object.assign(new SwitchMachine(DRAIN_MS), { state: from })
    const askedBefore = machine.asksPeers(0, facts)
    machine.step(0, facts)
    return { from, ...facts, askedBefore, to: machine.state, ...STATES[machine.state] }
  }),
)

describe('the state machine that moves leases between the peers and a coordinator', () => {
  it.each(['hasVoter', 'hasUncopiedClaims', 'othersSwitch'])(
    'consults the peers immediately, in every state, if the input %s is true',
    (fact) => {
      expect(steps.filter((each) => each[fact] && !(each.askedBefore && each.asksPeers))).toEqual(
        [],
      )
    },
  )

  it("lets processes that have no coordinator grant leases only while this process's own leases are registered with the peers", () => {
    expect(steps.filter(({ to, isRegistered }) => to === 'registered' && !isRegistered)).toEqual([])
  })

  it('enters the state `draining` when the last process without the coordinator is gone', () => {
    const after = steps.filter(({ from, hasVoter }) => from.startsWith('register') && !hasVoter)
    expect(new Set(after.map(({ to }) => to))).toEqual(new Set(['draining']))
  })

  it('does not report the state `switching` just because other processes report that state', () => {
    const idle = steps.filter(
      (each) =>
        each.from === 'following' &&
        !each.hasVoter &&
        !each.hasUncopiedClaims &&
        !each.hasOrphanedLease,
    )
    expect(new Set(idle.map(({ reports }) => reports))).toEqual(new Set(['coordinator']))
  })
})

it('when the last process that has no coordinator crashes, the switch to the coordinator finishes one lease duration after the crash is confirmed', () => {
  const machine = new SwitchMachine(DRAIN_MS)
  const at = (now, facts = {}) => [machine.step(now, facts), machine.state]
  expect(at(0, { hasVoter: true, isRegistered: true })).toEqual([false, 'registered'])
  expect(at(1_000, { hasProvisionalFailure: true })).toEqual([false, 'draining'])
  expect(at(5_000, { hasProvisionalFailure: true })).toEqual([false, 'draining'])
  expect(at(11_499)).toEqual([false, 'draining'])
  expect(at(11_500, { hasUncopiedClaims: true })).toEqual([true, 'copying'])
  expect(at(12_000, { othersSwitch: true })).toEqual([false, 'following'])
  expect(at(12_500)).toEqual([false, 'settled'])
  expect(machine.askedPeersAt).toBe(12_500)
})

it("a process without the coordinator keeps waiting for a blocked member until that member's failure is confirmed", () => {
  const members = new UnregisteredMembers()
  members.note(0, 'blocked', { condition: 'blocked', leaseMs: 15_000, newcomerMs: 0 })
  members.fail(20_000, 'blocked')
  members.sweep(20_000, 0, ['blocked'])
  expect(members.awaited(20_000, 0, ['blocked'])).toBe('blocked')
  expect(members.awaited(20_000, 0, [])).toBeUndefined()
})
