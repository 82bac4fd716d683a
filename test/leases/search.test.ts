import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { safeguards } from './safeguards.ts'
import { scenarios } from './scenarios.ts'
import { search } from './search.ts'

vi.setConfig({ testTimeout: 120_000 })

it.each(scenarios)('no schedule with one fault breaks a rule when $name', (scenario) => {
  const { schedules, counterexample } = search(scenario, 1)
  expect([counterexample, schedules > 50]).toEqual([undefined, true])
})

describe('there is a counterexample without the safeguard that', () => {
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
