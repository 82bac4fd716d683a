// Every feature under every stress that runs in virtual time. flood.suite.ts and age.suite.ts have the rest.
import { readFileSync } from 'node:fs'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../../packages/toolkit/src/cluster.ts'
import { SliceLimit } from '../../../packages/toolkit/src/leases/slice-limit.ts'
import { Share } from '../../../packages/toolkit/src/node/load/memory.ts'
import { Slices } from '../../../packages/toolkit/src/node/load/slices.ts'
import { IS_ALL } from '../../support/variants.ts'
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

it('has a description for every method of the cluster', () => {
  expect(uncovered(Object.getOwnPropertyNames(Cluster.prototype), features)).toEqual([])
})

it('has something to make large in every description', () => {
  const all = Object.entries({ ...features, ...adapters })
  expect(all.filter(([, { sizes, excused }]) => !sizes && !excused?.size)).toEqual([])
})

it('has a description that imports each entry point', () => {
  const manifest = new URL('../../../packages/toolkit/package.json', import.meta.url)
  const paths = Object.keys(JSON.parse(readFileSync(manifest, 'utf8')).exports).slice(1)
  const entries = paths.map((path) => path.slice(2))
  const source = readFileSync(new URL('adapters.mjs', import.meta.url), 'utf8')
  const imported = Object.values(adapters).filter(({ covers }) =>
    covers.every((entry) => source.includes(`('hearsay/${entry}')`)),
  )
  expect(uncovered(entries, imported)).toEqual([])
})

for (const [name, feature] of Object.entries({ ...features, ...adapters })) {
  if (feature.isLong && !IS_ALL) continue
  const cell = (stress, title, run) => {
    if (feature.excused?.[stress] === undefined) it(`${name} ${title}`, run)
  }
  cell('burst', 'stall briefly in a burst for one name', () =>
    burst(feature, { names: 1, isAsync: false }),
  )
  cell('burst', 'stall briefly in a burst for many names, which blocks after an await', () =>
    burst(feature, { names: 1_000, isAsync: true }),
  )
  cell('hot', 'serve a quiet name beside a hot one', () => hot(feature))
  cell('overload', 'keep their rate at ten times their capacity', () => overload(feature))
  cell('throwing', 'go on beside a callback that throws', () => throwing(feature))
  cell('hanging', 'go on beside a callback that never returns', () => hanging(feature))
  // The state of the host. In the other cells it is idle.
  cell('busy', 'keep up in a host that is busy', () => busy(feature))
  cell('joining', 'serve a host that is still joining', () => joining(feature))
  cell('stopping', 'end truthfully in a host that is stopping', () => stopping(feature))
  for (const [large, optionsOf] of Object.entries(feature.sizes ?? {})) {
    cell('size', `count what the heap shows, with large ${large}`, () => size(feature, optionsOf))
  }
  if (name in adapters) cell('full', 'throw nothing while every share is full', () => full(feature))
}

describe('the matrix fails', () => {
  it.each(['topics', 'requests', 'maps'])('for %s without slices', async (name) => {
    onTestFinished(() => vi.restoreAllMocks())
    vi.spyOn(Slices.prototype, 'hasTime', 'get').mockReturnValue(true)
    const running = burst(features[name], { names: 1, isAsync: false })
    await expect(running).rejects.toThrow('to be less than or equal to 51')
  })

  it.each(['topics', 'requests', 'objects'])(
    'for %s in a busy host, if slices do not grow',
    async (name) => {
      onTestFinished(() => vi.restoreAllMocks())
      vi.spyOn(SliceLimit.prototype, 'spareMs').mockReturnValue(0)
      await expect(busy(features[name])).rejects.toThrow('160')
    },
  )

  it('for Socket.IO if it counts no bytes', async () => {
    onTestFinished(() => vi.restoreAllMocks())
    vi.spyOn(Share.prototype, 'add').mockReturnValue(undefined)
    const sessions = adapters['socket.io sessions']
    await expect(size(sessions, sessions.sizes.text)).rejects.toThrow('0 KiB counted')
  })

  it('for locks without an allowance for each name', async () => {
    const { admit } = Share.prototype
    onTestFinished(() => Object.assign(Share.prototype, { admit }))
    Share.prototype.admit = Share.prototype.reserve
    await expect(hot(features.locks)).rejects.toThrow('to be less than 1000')
  })
})
