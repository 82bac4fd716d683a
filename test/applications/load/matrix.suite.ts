// The load matrix: runs every feature under every kind of stress that works in virtual time.
// flood.suite.ts and age.slow.suite.ts cover the other kinds.
import { readFileSync } from 'node:fs'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../../packages/toolkit/src/cluster.ts'
import { SliceLimit } from '../../../packages/toolkit/src/leases/slice-limit.ts'
import { Share } from '../../../packages/toolkit/src/node/load/memory.ts'
import { Slices } from '../../../packages/toolkit/src/node/load/slices.ts'
import { IS_ALL, slowIt, variants } from '../../support/variants.ts'
import { adapters } from './adapters.mjs'
import { features, withoutLoad } from './features.mjs'
import {
  burst,
  busy,
  full,
  hanging,
  hot,
  joining,
  overload,
  size,
  stopping,
  throwing,
} from './stresses.ts'

const uncovered = (names, descriptions) => {
  const covered = [...Object.values(descriptions).flatMap(({ covers }) => covers), ...withoutLoad]
  return names.filter((name) => !covered.includes(name))
}

it('the load tests cover every method of Cluster', () => {
  expect(uncovered(Object.getOwnPropertyNames(Cluster.prototype), features)).toEqual([])
})

it('the load tests have a large-payload case for every feature and adapter', () => {
  const all = Object.entries({ ...features, ...adapters })
  expect(all.filter(([, { sizes, excused }]) => !sizes && !excused?.size)).toEqual([])
})

it('the load tests cover every entry point of the package', () => {
  const manifest = new URL('../../../packages/toolkit/package.json', import.meta.url)
  const paths = Object.keys(JSON.parse(readFileSync(manifest, 'utf8')).exports).slice(1)
  const entries = paths.map((path) => path.slice(2))
  const source = readFileSync(new URL('adapters.mjs', import.meta.url), 'utf8')
  const imported = Object.values(adapters).filter(({ covers }) =>
    covers.every((entry) => source.includes(`('hearsay/${entry}')`)),
  )
  expect(uncovered(entries, imported)).toEqual([])
})

/** CI runs every sixth diagonal of the matrix, and `--all` runs all cells. */
const STRIDE = IS_ALL ? 1 : 6
let row = 0

for (const [name, feature] of Object.entries({ ...features, ...adapters })) {
  if (feature.isLong && !IS_ALL) continue
  let diagonal = row++
  const cell = (stress, title, run) => {
    if (diagonal++ % STRIDE > 0) return
    if (feature.excused?.[stress] === undefined) it(`${name} ${title}`, run)
  }
  cell('burst', 'block the event loop only briefly in a burst on one name', () =>
    burst(feature, { names: 1, isAsync: false }),
  )
  cell('burst', 'block only briefly in a burst on many names, with work after an await', () =>
    burst(feature, { names: 1_000, isAsync: true }),
  )
  cell('hot', 'serve a quiet name while another is flooded', () => hot(feature))
  cell('overload', 'keep their throughput under ten times their capacity', () => overload(feature))
  cell('throwing', 'keep working when a callback throws', () => throwing(feature))
  cell('hanging', 'keep working when a callback never returns', () => hanging(feature))
  // These cases vary the state of the process. In the other cases it is idle.
  cell('busy', 'keep up in a busy process', () => busy(feature))
  cell('joining', 'work in a process that is still joining', () => joining(feature))
  cell('stopping', 'report correct outcomes in a process that is stopping', () => stopping(feature))
  for (const [large, optionsOf] of Object.entries(feature.sizes ?? {})) {
    cell('size', `count their real heap use, with large ${large}`, () => size(feature, optionsOf))
  }
  if (name in adapters)
    cell('full', 'throw nothing while every memory share is full', () => full(feature))
}

describe('the load tests detect a deliberately introduced fault', () => {
  it.each(variants('requests', 'topics', 'maps'))(
    'when the time limit per event loop turn is removed for %s',
    async (name) => {
      onTestFinished(() => vi.restoreAllMocks())
      vi.spyOn(Slices.prototype, 'hasTime', 'get').mockReturnValue(true)
      const running = burst(features[name], { names: 1, isAsync: false })
      await expect(running).rejects.toThrow('to be less than or equal to 51')
    },
  )

  it.each(variants('requests', 'topics', 'objects'))(
    'when a busy process does not raise the time limit per event loop turn for %s',
    async (name) => {
      onTestFinished(() => vi.restoreAllMocks())
      vi.spyOn(SliceLimit.prototype, 'spareMs').mockReturnValue(0)
      await expect(busy(features[name])).rejects.toThrow('160')
    },
  )

  slowIt('when the Socket.IO adapter does not count its memory', async () => {
    onTestFinished(() => vi.restoreAllMocks())
    vi.spyOn(Share.prototype, 'add').mockReturnValue(undefined)
    const sessions = adapters['socket.io sessions']
    await expect(size(sessions, sessions.sizes.text)).rejects.toThrow('0 KiB counted')
  })

  it('when locks have no memory limit per name', async () => {
    const { admit } = Share.prototype
    onTestFinished(() => Object.assign(Share.prototype, { admit }))
    Share.prototype.admit = Share.prototype.reserve
    await expect(hot(features.locks)).rejects.toThrow('to be less than 1000')
  })
})
