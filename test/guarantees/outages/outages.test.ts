// @module-tag simulation
import { readFileSync } from 'node:fs'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../../packages/toolkit/src/cluster.ts'
import { Requests } from '../../../packages/toolkit/src/node/requests/requests.ts'
import { withoutLoad } from '../../applications/load/features.mjs'
import { IS_ALL } from '../../support/variants.ts'
import { kinds, runOutage, setups } from './outage.ts'
import { uses } from './uses.ts'

const DURATIONS_MS = Array.from({ length: 29 }, (_, index) => 1_000 + 500 * index)

const all = Object.keys(kinds).flatMap((kind) =>
  Object.keys(setups).flatMap((setup) =>
    DURATIONS_MS.map((durationMs) => ({ kind, setup, durationMs, seed: 1 })),
  ),
)
/** This stride gives CI 7 outages of different lengths, with every kind and every setup. */
const sample = all.filter((_, index) => index % 106 === 58)

afterEach(() => {
  vi.restoreAllMocks()
})

describe('every feature and adapter keeps its promises', () => {
  it.each(IS_ALL ? all : sample)(
    'with $setup, after a process was $kind for $durationMs ms',
    async (outage) => {
      expect((await runOutage(outage, uses)).violations).toEqual([])
    },
  )
})

describe('the outage tests', () => {
  it('use every method of Cluster and every entry point of the package', () => {
    const manifest = new URL('../../../packages/toolkit/package.json', import.meta.url)
    const entries = Object.keys(JSON.parse(readFileSync(manifest, 'utf8')).exports).slice(1)
    const names = [
      ...Object.getOwnPropertyNames(Cluster.prototype),
      ...entries.map((path) => path.slice(2)),
    ]
    const covered = [...Object.values(uses).flatMap(({ covers }) => covers), ...withoutLoad]
    expect(names.filter((name) => !covered.includes(name))).toEqual([])
  })

  it('find a feature that forgets a member after a verdict of which that member knows nothing', async () => {
    const { transfer } = Requests.prototype
    vi.spyOn(Requests.prototype, 'transfer').mockImplementation(function (...given) {
      const isJoinNotice = given[1] === 'hearsay:presence:changed' && given[2][0] === ''
      return isJoinNotice ? Promise.resolve() : transfer.apply(this, given)
    })
    const outage = { kind: 'paused', setup: 'a coordinator', durationMs: 9_000, seed: 1 }
    expect(await runOutage(outage, uses)).toEqual({
      isOneSided: true,
      violations: [expect.stringMatching(/^presence with onDemand: after the /)],
    })
  })
})
