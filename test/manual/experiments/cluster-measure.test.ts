import { ourRules } from '@hearsay/memberlist/engine'
import { describe, expect, it } from 'vitest'
import { measureCluster } from '../../../bench/experiments/cluster-measure.ts'

const bootstrap = {
  kind: 'cluster',
  nodes: 8,
  rules: ourRules,
  network: { delayMs: [150, 250] },
  start: 'bootstrap',
} as const

describe('measureCluster', () => {
  it('reports the same bootstrap time whether or not the simulation stops after the bootstrap', {
    tags: 'slow',
  }, () => {
    for (let seed = 1; seed <= 40; seed++) {
      const task = { ...bootstrap, seed, safetyMs: 20_000 }
      const stopped = measureCluster({ ...task, onlyBootstrap: true })
      expect(stopped.bootstrapMs).toBeGreaterThan(0)
      expect(stopped.bootstrapMs).toBe(measureCluster(task).bootstrapMs)
    }
  })

  it('reports no bootstrap time if the members did not all meet in time', () => {
    const { bootstrapMs } = measureCluster({ ...bootstrap, seed: 1, safetyMs: 1 })
    expect(bootstrapMs).toBeUndefined()
  })
})
