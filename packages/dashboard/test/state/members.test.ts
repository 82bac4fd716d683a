import { describe, expect, it } from 'vitest'
import { visitorName } from '../../../toolkit/src/common/visitors.ts'
import type { Member } from '../../src/api/types.ts'
import { allMembers, applyEvents, doubted, replaceMembers } from '../../src/state/members.ts'

const versions = { min: 1, max: 5, current: 2 }
const known: Member = {
  name: 'db-1',
  host: '10.0.0.1',
  port: 7_946,
  state: 'alive',
  incarnation: 1,
  meta: { text: '' },
  protocol: versions,
  delegate: versions,
  local: false,
  since: '2026-01-01T00:00:00.000Z',
  roundTripMs: 0.7,
}
const { roundTripMs: _unsaid, ...told } = known
const time = '2026-01-01T00:00:01.000Z'

describe('applying a member event', () => {
  it('keeps the known round-trip time, which events do not carry', () => {
    replaceMembers([known], 0)
    applyEvents([{ time, event: 'join', member: told }], 0)
    expect(allMembers.value).toEqual([known])
  })

  it('updates the fields that the event carries', () => {
    replaceMembers([known], 0)
    const suspect: Member = { ...told, state: 'suspect', since: time }
    applyEvents([{ time, event: 'suspect', member: suspect }], 0)
    expect(allMembers.value).toEqual([{ ...suspect, roundTripMs: 0.7 }])
  })

  it('adds a new member without a round-trip time', () => {
    replaceMembers([], 0)
    applyEvents([{ time, event: 'join', member: told }], 0)
    expect(allMembers.value).toEqual([told])
  })
})

describe('a member that has just failed', () => {
  it('is listed with the suspected members until the agent has diagnosed the failure', () => {
    replaceMembers([known], 0)
    expect(doubted.value).toEqual([])
    applyEvents([{ time, event: 'fail', member: { ...told, state: 'failed', since: time } }], 0)
    expect(doubted.value.map(({ name }) => name)).toEqual(['db-1'])
  })

  it('is ignored if it was only the temporary member of a CLI command', () => {
    replaceMembers([{ ...known, name: visitorName('0badcafe'), state: 'failed' }], 0)
    expect(doubted.value).toEqual([])
  })
})
