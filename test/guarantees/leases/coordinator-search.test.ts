// @module-tag slow
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Backend } from '../../../packages/toolkit/src/leases/holder/backend.ts'
import { Holding } from '../../../packages/toolkit/src/leases/holder/holding.ts'
import { StoreAgreement } from '../../../packages/toolkit/src/leases/identity/store-agreement.ts'
import { variants } from '../../support/variants.ts'
import { lockScenarios, searchLocks } from './coordinator-search.ts'

vi.setConfig({ testTimeout: 120_000 })

afterEach(() => {
  vi.restoreAllMocks()
})

it.each(variants(...lockScenarios))(
  'no single fault breaks a lock guarantee when $name',
  async (scenario) => {
    const { schedules, counterexample } = await searchLocks(scenario, 1)
    expect([counterexample, schedules > 30]).toEqual([undefined, true])
  },
)

describe('the fault search finds a violation after removing the safeguard that', () => {
  it.each(
    variants(
      {
        name: 'only the store that was in use first grants',
        where: 'moving',
        remove: () => vi.spyOn(StoreAgreement.prototype, 'check').mockReturnValue(undefined),
      },
      {
        name: 'each lease request has a new holder id',
        where: 'out of turn',
        remove: () =>
          vi.spyOn(Backend.prototype, 'newHolder').mockImplementation(function () {
            return this.node.instanceId
          }),
      },
      {
        name: 'a holder stops before its lease ends',
        where: 'scripts',
        remove: () => vi.spyOn(Holding.prototype, 'extend').mockReturnValue(undefined),
      },
    ),
  )('$name', async ({ where, remove }) => {
    remove()
    const scenario = lockScenarios.find(({ name }) => name.includes(where))
    expect((await searchLocks(scenario, 1)).counterexample).toMatch(/both|has freed/)
  })
})
