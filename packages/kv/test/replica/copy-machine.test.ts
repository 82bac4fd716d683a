import { describe, expect, it } from 'vitest'
import { CopyMachine, isCopied } from '../../src/replica/copy-machine.ts'

const evidence = (given = {}) => ({
  peers: ['peer'],
  awaited: [],
  ahead: [],
  lost: [],
  isFull: false,
  ...given,
})

it('A store is behind while a peer has writes that have not arrived', () => {
  expect(new CopyMachine().answer(0, evidence({ ahead: ['peer'] })).lack).toBe('behind')
})

describe('The first copy', () => {
  const old = { oldestEntryAgeMs: 400 }
  const young = { oldestEntryAgeMs: 399 }
  function isOverAfter(ms, given, isJoining = false) {
    const machine = new CopyMachine()
    const search = { searchMs: 400, isJoining }
    machine.answer(0, evidence(given), search)
    return isCopied(machine.answer(ms, evidence(given), search))
  }

  it('is over at once if the peers have an entry that is as old as the search time', () => {
    expect(isOverAfter(0, old)).toBe(true)
  })

  it.each([
    ['the peers have only younger entries', young],
    ['the store has an old entry but no peer', { ...old, peers: [] }],
  ])('lasts for the search time if %s', (_name, given) => {
    expect(isOverAfter(399, given)).toBe(false)
    expect(isOverAfter(400, given)).toBe(true)
  })

  it('outlasts the search time while a join is running', () => {
    expect(isOverAfter(400, young, true)).toBe(false)
  })

  it.each([
    ['a peer has yet to be copied', { awaited: ['peer'] }],
    ['a source has gone with keys that have not arrived', { lost: ['source'] }],
  ])('is not over while %s', (_name, given) => {
    expect(isOverAfter(400, { ...old, ...given })).toBe(false)
  })
})

describe('The loss of a source after a finished copy', () => {
  const search = { searchMs: 6_000 }
  const lost = evidence({ oldestEntryAgeMs: 60_020, lost: ['source'] })

  it('does not take back the copy of a running cluster', () => {
    const machine = new CopyMachine()
    machine.answer(0, evidence({ oldestEntryAgeMs: 60_000 }), search)
    expect(isCopied(machine.answer(20, lost, search))).toBe(true)
  })

  it('interrupts a caller if only another caller, with a shorter search, had finished', () => {
    const machine = new CopyMachine()
    machine.answer(0, evidence({ oldestEntryAgeMs: 100 }), { searchMs: 0 })
    expect(machine.answer(20, lost, search).lack).toBe('interrupted')
  })
})

describe.each([
  ['damaged', (machine) => machine.damaged()],
  ['full', (machine) => machine.refused(0)],
])('A store that lost keys because it was %s', (lack, lose) => {
  const answer = (given, search?) => {
    const machine = new CopyMachine()
    lose(machine)
    return machine.answer(60_000, evidence(given), search)
  }

  it('lacks them while it is alone', () => expect(answer({ peers: [] }).lack).toBe(lack))

  it('lacks them while a peer is ahead', () => expect(answer({ ahead: ['peer'] }).lack).toBe(lack))

  it('has them once it has caught up', () => expect(answer({}).lack).toBeUndefined())

  it('still ends its first copy', () => {
    expect(isCopied(answer({ peers: [] }, { searchMs: 0 }))).toBe(true)
  })
})

describe("A store that has refused a peer's write", () => {
  it.each([
    [false, 4_999, 'full'],
    [false, 5_000, undefined],
    [true, 44_999, 'full'],
    [true, 45_000, undefined],
  ])('needs time to notice that it is behind (full: %s, after %i ms)', (isFull, ms, lack) => {
    const machine = new CopyMachine()
    machine.refused(-1_000)
    expect(machine.answer(ms - 1_000, evidence({ isFull })).lack).toBe(lack)
  })

  it('lacks keys until it has room again, if a peer goes away', () => {
    const machine = new CopyMachine()
    machine.refused(0)
    machine.sourceGone()
    expect(machine.answer(60_000, evidence({ isFull: true })).lack).toBe('full')
    expect(machine.answer(60_000, evidence()).lack).toBeUndefined()
  })

  it('needs no room because of a peer that went away before the refusal', () => {
    const machine = new CopyMachine()
    machine.sourceGone()
    machine.refused(0)
    expect(machine.answer(60_000, evidence({ isFull: true })).lack).toBeUndefined()
  })
})

it.each([[[]], [['peer']]])(
  'A full store with the peers %j lacks nothing if it has refused only its own writes',
  (peers) => {
    expect(new CopyMachine().answer(0, evidence({ peers, isFull: true })).lack).toBeUndefined()
  },
)
