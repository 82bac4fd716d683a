// @module-tag slow
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Machine } from '../../../packages/toolkit/src/leases/peers/machine/machine.ts'
import { safeguards } from './safeguards.ts'
import { scenarios } from './scenarios.ts'
import { faults, replay, search } from './search.ts'

const at = (step, fault) => [step, faults.findIndex(({ name }) => name === fault)]

vi.setConfig({ testTimeout: 120_000 })

it.each(scenarios)('no single fault breaks a claim or lock guarantee when $name', (scenario) => {
  const { schedules, counterexample } = search(scenario, 1)
  expect([counterexample, schedules > 50]).toEqual([undefined, true])
})

it('a process that has reported its state for a recovery from lost acceptors ignores late votes from the previous epoch, so no claim is won twice', () => {
  const scenario = scenarios.find(({ name }) => name.includes('of five'))
  const schedule = [at(75, 'delay of 3 s'), at(104, 'stall of 3 s')]
  expect(replay(scenario, schedule).violations).toEqual([])
  // This shows that the schedule still has such a vote.
  const unguarded = vi.spyOn(Machine.prototype, 'onResult').mockImplementation(function (vote) {
    return vote.type === 'grant' ? this.leases.onGrant(vote) : this.claims.onDecision(vote)
  })
  onTestFinished(() => unguarded.mockRestore())
  expect(replay(scenario, schedule).violations).toEqual(['d and e both won the claim'])
})

it('calls are decided by the last resort if the only acceptor crashes behind a split', () => {
  const scenario = scenarios.find(({ name }) => name.startsWith('the leader of three is split off'))
  const schedule = [at(4, 'stale view for 3 s'), at(28, 'crash and restart')]
  const { violations, durationMs } = replay(scenario, schedule)
  expect(violations).toEqual([])
  expect(durationMs).toBeGreaterThan(120_000)
})

describe('the fault search finds a violation after removing the safeguard that', () => {
  it.each(safeguards)('$name', ({ where, remove }) => {
    const scenario = scenarios.find(({ name }) => name.includes(where))
    remove(({ prototype }, member, by) => {
      // A mock would record millions of calls.
      const original = Object.getOwnPropertyDescriptor(prototype, member)
      const kind = original.get === undefined ? 'value' : 'get'
      Object.defineProperty(prototype, member, { [kind]: by(original[kind]) })
      onTestFinished(() => void Object.defineProperty(prototype, member, original))
    })
    expect(search(scenario, 1).counterexample).toMatch(/both/)
  })
})
