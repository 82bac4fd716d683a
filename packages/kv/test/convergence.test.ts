// @module-tag simulation
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { KvSettings } from '../src/settings.ts'
import { canonicalBytes } from './canonical.ts'
import { Scene } from './scene.ts'
import {
  absence,
  full,
  HOUR_MS,
  lying,
  NODES,
  restored,
  type Step,
  step,
  wrongClock,
} from './steps.ts'

/** `KV_RUNS` and `KV_SEED` in the environment look further than the suite does. */
const { KV_RUNS, KV_SEED } = process.env
const RUNS = {
  numRuns: Number(KV_RUNS ?? 60),
  ...(KV_SEED !== undefined && { seed: Number(KV_SEED) }),
}

function endsTheSame(
  seed: number,
  disks: number,
  steps: readonly Step[],
  settings: Partial<KvSettings> = {},
): void {
  const scene = new Scene(seed, NODES, disks, settings)
  for (const each of steps) scene.play(each)
  scene.comeToRest()
  const [first, ...others] = scene.world.nodes
  for (const other of others) {
    expect(canonicalBytes(other)).toBe(canonicalBytes(first))
  }
  scene.checkLedger()
}

const seed = fc.integer()
const disks = fc.integer({ min: 0, max: 2 ** NODES - 1 })

it('all replicas end with the same bytes, and with all that was acknowledged, whatever comes down on them', () => {
  const steps = fc.array(step, { minLength: 5, maxLength: 60 })
  fc.assert(
    fc.property(seed, disks, steps, (...drawn) => endsTheSame(...drawn)),
    RUNS,
  )
})

it('members that were away for longer than a tombstone lives bring nothing back, and lose nothing', () => {
  const steps = fc.array(absence, { minLength: 8, maxLength: 40 })
  fc.assert(
    fc.property(seed, disks, steps, (...drawn) => endsTheSame(...drawn)),
    RUNS,
  )
})

it('one clock that is hours or days off costs nothing that another member has, keys with a time to live included', () => {
  const steps = fc.array(wrongClock, { minLength: 5, maxLength: 60 })
  fc.assert(
    fc.property(seed, disks, steps, (...drawn) => endsTheSame(...drawn)),
    RUNS,
  )
})

it('disks that are rolled back, or copied from one member to another, cost nothing that another disk has', () => {
  const steps = fc.array(restored, { minLength: 5, maxLength: 60 })
  fc.assert(
    fc.property(seed, disks, steps, (...drawn) => endsTheSame(...drawn)),
    RUNS,
  )
})

it('disks that are full for a while cost nothing that was acknowledged, and keep nothing that was refused', () => {
  const steps = fc.array(full, { minLength: 5, maxLength: 60 })
  fc.assert(
    fc.property(seed, disks, steps, (...drawn) => endsTheSame(...drawn)),
    RUNS,
  )
})

it('a member that lies about what was written, deleted and when, harms no write of the last day', () => {
  const steps = fc.array(lying, { minLength: 5, maxLength: 60 })
  fc.assert(
    fc.property(seed, disks, steps, (...drawn) =>
      endsTheSame(...drawn, { tombstoneLifeMs: 24 * HOUR_MS }),
    ),
    RUNS,
  )
})
