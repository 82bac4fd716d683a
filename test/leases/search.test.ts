import { afterEach, expect, it, vi } from 'vitest'
import { Expiry } from '../../packages/toolkit/src/leases/peers/machine/expiry.ts'
import { Machine } from '../../packages/toolkit/src/leases/peers/machine/machine.ts'
import { Proposer } from '../../packages/toolkit/src/leases/peers/machine/proposer.ts'
import { Replication } from '../../packages/toolkit/src/leases/peers/machine/replication.ts'
import { scenarios } from './scenarios.ts'
import { search } from './search.ts'

const restorers: (() => void)[] = []
afterEach(() => {
  for (const restore of restorers.splice(0)) restore()
})

/** A mock would record millions of calls. */
function replace({ prototype }, method: string, by) {
  const original = prototype[method]
  expect(original).toBeTypeOf('function')
  prototype[method] = by
  restorers.push(() => (prototype[method] = original))
}

vi.setConfig({ testTimeout: 120_000 })

it.each(scenarios)('no schedule with one fault breaks a rule when $name', (scenario) => {
  const { schedules, counterexample } = search(scenario, 1)
  expect([counterexample, schedules > 50]).toEqual([undefined, true])
})

it.each([
  [
    'a silent acceptor is not lost',
    Proposer,
    'isBeyondRepair',
    () => true,
    'cut off from all',
    'hasEverybody',
  ],
  [
    'a stall causes doubt',
    Machine,
    'wake',
    function () {
      this.liveness.run()
    },
    'two of three stall',
  ],
  ['expiry needs a majority', Expiry, 'isOver', () => true, 'cut off from a holder'],
  ['a recovery waits a lease', Proposer, 'mustWaitOut', () => false, 'other side'],
  [
    'a proposer copies the claims',
    Replication,
    'onPage',
    function (from, { cursor }) {
      this.progressOf(from).fetched = cursor
    },
    'leader of four',
  ],
])(
  'without the safeguard that %s, there is a counterexample',
  (_name, owner, method, by, where, also) => {
    replace(owner, method, by)
    if (also !== undefined) replace(owner, also, by)
    const scenario = scenarios.find(({ name }) => name.includes(where))
    expect(search(scenario, 1).counterexample).toMatch(/both|token/)
  },
)
