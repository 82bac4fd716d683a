import { describe, expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { ReplicaHistory } from '../../src/replica/history.ts'
import { World } from '../world.ts'
import { Disk, type WorldNode } from '../world-node.ts'

const LIFE_MS = 8_000
const MANY = kvLimits.origins + 100
const value = Buffer.from('v')
const idOf = (number: number): string => number.toString(16).padStart(8, '0').repeat(2)
const warnings = ({ events }: WorldNode): string[] =>
  events.flatMap((each) => (each.type === 'warning' ? each.warning.text : []))

/** Two members, with keys from a process that has ended. */
function pair(keyCount = 50) {
  const world = new World(5, { tombstoneLifeMs: LIFE_MS })
  const [witness, away, successor] = world.cluster(3)
  successor.crash()
  // A write that waits for acknowledgements would be announced again to a member that returns.
  const write = (key: string, bytes: Uint8Array | undefined): void =>
    void witness.replica.write(witness.instant, key, bytes, { ttlMs: 0, acks: 0, isTraced: false })
  const keys = Array.from({ length: keyCount }, (_, index) => `k${index}`)
  for (const key of keys) write(key, value)
  world.run(2_000)
  let processes = 0
  /** Lets `count` new processes make one write each. */
  const deploy = (count: number, keyOf: (process: number) => string = () => 'last-run'): void => {
    for (let left = count; left > 0; left--) {
      witness.replica.state.self = { id: idOf(++processes), name: witness.name }
      write(keyOf(processes), value)
    }
    world.run(10_000)
  }
  const deleteUnseen = (deleted = keys): void => {
    away.crash()
    // This batch stores the history, which is then not due again for seconds.
    write('status', value)
    world.run(100)
    for (const key of deleted) write(key, undefined)
    world.run(100)
  }
  const keysAfterReturn = (stayed = witness): number[] => {
    world.run(2 * LIFE_MS)
    away.restart()
    world.run(40_000)
    return [stayed, away].map((node) => keys.filter((key) => node.read(key) !== undefined).length)
  }
  return { world, witness, away, successor, keys, deploy, deleteUnseen, keysAfterReturn }
}

describe.each([
  ['the same key', () => 'last-run'],
  ['a key of their own', (process: number) => `run/${process}`],
])(
  'When there are more writer processes than a replica can track, and each has written %s,',
  (_name, keyOf) => {
    it.each(['runs on', 'restarts', 'is replaced'])(
      'deleted keys stay deleted if the member that saw the deletion %s',
      { tags: 'slow' },
      (fate) => {
        const { world, witness, away, successor, deploy, deleteUnseen, keysAfterReturn } = pair()
        deploy(MANY, keyOf)
        deleteUnseen()
        if (fate === 'restarts') {
          witness.crash()
          witness.restart()
        }
        deploy(400, keyOf)
        if (fate === 'is replaced') {
          world.run(2 * LIFE_MS)
          successor.restart()
          world.run(2_000)
          witness.crash()
        }
        expect(keysAfterReturn(fate === 'is replaced' ? successor : witness)).toEqual([0, 0])
        expect([witness, away, successor].flatMap(warnings)).toEqual([])
      },
    )

    it('a new member keeps a key that it has copied, even if its peer later loses that key', {
      tags: 'slow',
    }, () => {
      const { world, witness, away, deploy } = pair()
      deploy(MANY, keyOf)
      away.crash()
      away.disk = new Disk()
      away.restart()
      world.run(2 * LIFE_MS)
      witness.replica.state.drop(witness.replica.state.entries.get('k0'))
      world.run(90_000)
      expect([witness.read('k0'), away.read('k0')]).toEqual(['v', 'v'])
    })
  },
)

it('deleted keys stay deleted no matter how many processes add keys while a member is offline', () => {
  const { deploy, deleteUnseen, keysAfterReturn } = pair()
  deleteUnseen()
  deploy(MANY, (process) => `run/${process}`)
  expect(keysAfterReturn()).toEqual([0, 0])
})

it('deleted keys stay deleted if a member is offline while every second key of a large import is deleted', {
  tags: 'slow',
}, () => {
  const half = kvLimits.ranges + 50
  const { keys, deploy, deleteUnseen, keysAfterReturn } = pair(2 * half)
  deploy(2 * MANY)
  deleteUnseen(keys.filter((_, index) => index % 2 === 0))
  expect(keysAfterReturn()).toEqual([half, half])
})

it('a replica warns when deleted keys return because its write history has forgotten the process that wrote them', () => {
  const { witness, deploy, deleteUnseen, keysAfterReturn } = pair()
  deploy(1)
  deleteUnseen()
  deploy(MANY)
  expect(keysAfterReturn()).toEqual([50, 50])
  expect(warnings(witness)[0]).toMatch(/^n1 has brought old keys .* only 1024 processes/)
})

describe('A write history that tracks the maximum number of writers', () => {
  function historyFrom(first: number): ReplicaHistory {
    const history = new ReplicaHistory()
    for (let index = 0; index < kvLimits.origins; index++) history.add(idOf(first + index), 1)
    return history
  }

  it('takes newer writers from another history into account when it compares or merges, but ignores writers that it has already evicted', () => {
    const [earlier, later] = [historyFrom(1), historyFrom(1)]
    for (let index = 0; index < 10; index++) later.add(idOf(5_000 + index), 1)
    expect(earlier.countMissed(later, new Map(), [])).toBe(10)
    expect(later.countMissed(earlier, new Map(), [])).toBe(0)
    const { sum } = later
    later.merge(earlier.list())
    earlier.merge(later.list())
    expect([earlier.sum, later.sum]).toEqual([sum, sum])
  })

  it('does not count a write as missed if the replica holds it', () => {
    const [ours, theirs] = [historyFrom(1), new ReplicaHistory()]
    for (const number of [1, 2]) theirs.add(idOf(5_000), number)
    expect(ours.countMissed(theirs, new Map(), [{ origin: { id: idOf(5_000) }, number: 1 }])).toBe(
      1,
    )
  })

  it('keeps the newer half of all writers when it is merged with a history that has entirely different writers', () => {
    const history = historyFrom(5_000)
    for (const first of [1, 2_000]) history.merge(historyFrom(first).list())
    expect(history.has(idOf(5_000 + kvLimits.origins / 2), 1)).toBe(true)
  })
})
