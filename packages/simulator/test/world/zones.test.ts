// @module-tag simulation
// @module-tag all-only
import { describe, expect, it } from 'vitest'
import { simulate } from '../../src/simulate.ts'
import { smallScenario } from '../small-scenario.ts'

const nodes = 30
const firstZone = Array.from({ length: nodes / 3 }, (_, index) => 3 * index)

describe('members in three zones', () => {
  it('send most of their gossip within their zone', () => {
    const crossing = (zones?: number): number => {
      const steps = [{ at: 0, do: 'update-meta', who: 'all' }]
      const settings = { probeIntervalMs: 0 }
      const scenario = smallScenario(steps, { nodes, zones, settings, safetyMs: 2_000 })
      let bytes = 0
      const { violations } = simulate(scenario, 1, {
        observe: (event) => {
          if (event.type === 'sent' && event.from % 3 !== event.to % 3) bytes += event.bytes.length
        },
      })
      expect(violations).toEqual([])
      return bytes
    }
    expect(crossing(3) / crossing()).toBeLessThan(0.4)
  })

  it.each([
    ['was cut off', { at: 0, do: 'partition', who: firstZone, kind: 'whole' }],
    ['has crashed', { at: 0, do: 'crash', who: firstZone, downMs: 9_000 }],
  ])('agree on the membership again after one zone %s', (_, fault) => {
    const { violations, measures } = simulate(smallScenario([fault], { nodes, zones: 3 }), 1)
    expect(violations).toEqual([])
    expect(measures.viewChanges).toBeGreaterThanOrEqual(2 * 10 * 20)
  })
})
