// @module-tag slow

import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { slowIt } from '../../../../test/support/variants.ts'
import { type Cluster, joinCluster, type MapChange, type ReplicatedMap } from '../../src/index.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { Machine, type Program } from '../support/processes.ts'

ignoreStalls()

const here = {
  app: 'test',
  thread: false,
  logger: false,
  settings: { gossipIntervalMs: 20 },
} as const
const open: Cluster[] = []

afterEach(async () => {
  await Promise.all(open.splice(0).map((cluster) => cluster.leave()))
})

async function join(name: string): Promise<Cluster> {
  const cluster = await joinCluster({ ...here, name, join: open.map(({ self }) => self) })
  open.push(cluster)
  return cluster
}

/** Resolves at the map's next change of the key, or of any key if none is given. */
function change<Value>(map: ReplicatedMap<Value>, key?: string): Promise<MapChange<Value>> {
  return new Promise((resolve) => {
    const stop = map.on('change', (told) => {
      if (key !== undefined && told.key !== key) return
      stop()
      resolve(told)
    })
  })
}

describe('a map', () => {
  it('replicates values exactly as they were written, replicates deletions, and emits `change` in every process', async () => {
    const [one, two] = [await join('one'), await join('two')]
    const [here, there] = [one.map('m'), two.map('m')]
    expect(one.map('m')).toBe(here)
    const value = { at: new Date(5), count: 7n, bytes: Buffer.of(1, 2), text: '\0', no: null }
    const heard = change(there, 'k')
    const told = change(here, 'k')
    const writing = here.set('k', value)
    expect(here.get('k')).toEqual(value)
    await writing
    expect(there.get('k')).toEqual(value)
    expect(await heard).toEqual({ key: 'k', value })
    expect(await told).toEqual({ key: 'k', value })
    expect([...there.entries()]).toEqual([['k', value]])

    const gone = change(here, 'k')
    expect(await there.delete('k')).toBe(true)
    expect(await gone).toEqual({ key: 'k', value: undefined })
    expect([here.has('k'), here.size]).toEqual([false, 0])
    expect(await there.delete('k')).toBe(false)
  })

  it('has all its entries in a newly joined process, even if the only process that had opened the map has left', async () => {
    const one = await join('one')
    await join('two')
    const sets = Array.from({ length: 2_000 }, (_, index) => one.map('m').set(`k${index}`, index))
    await Promise.all(sets)
    await one.leave()
    open.shift()
    const three = await join('three')
    expect(three.map('m').size).toBe(2_000)
    expect(three.map('m').get('k1999')).toBe(1_999)
  })

  it('expires a key with ttlMs in every process', async () => {
    const [one, two] = [await join('one'), await join('two')]
    const maps = [one.map('m'), two.map('m')]
    await maps[0].set('stays', 1)
    await maps[0].set('k', 1, { ttlMs: 50 })
    for (const map of maps) {
      while (map.has('k')) await change(map)
      expect([...map.entries()]).toEqual([['stays', 1]])
    }
  })

  it('does not mix up its keys with those of a map whose name contains a slash', async () => {
    const one = await join('one')
    await one.map('a').set('b/c', 1)
    await one.map('a/b').set('c', 2)
    await one.map('a%2Fb').set('c', 3)
    expect([...one.map('a')]).toEqual([['b/c', 1]])
    expect([...one.map('a/b')]).toEqual([['c', 2]])
    expect([...one.map('a%2Fb')]).toEqual([['c', 3]])
  })

  it('rejects invalid keys, values and options, and stays unchanged', async () => {
    const one = await join('one')
    const map = one.map<unknown>('m')
    await map.set('k', 1)
    const code = (code: string) => expect.objectContaining({ code }) as Error
    await expect(map.set('k', undefined)).rejects.toEqual(code('ERR_DATA'))
    await expect(map.set('k', () => 1)).rejects.toEqual(code('ERR_DATA'))
    await expect(map.set('k', new Uint8Array(17 * 2 ** 20))).rejects.toEqual(code('ERR_TOO_LARGE'))
    await expect(map.set('k'.repeat(600), 1)).rejects.toEqual(code('ERR_TOO_LARGE'))
    await expect(map.set('k', 2, { ttlMs: -1 })).rejects.toEqual(code('ERR_CONFIG'))
    await expect(map.set(7 as unknown as string, 2)).rejects.toEqual(code('ERR_CONFIG'))
    expect([...map]).toEqual([['k', 1]])
    await one.leave()
    await expect(map.set('k', 2)).rejects.toEqual(code('ERR_CLOSED'))
    expect(map.get('k')).toBe(1)
  })

  slowIt('accepts and replicates 17,000 concurrent writes', async () => {
    const [one, two] = [await join('one'), await join('two')]
    const sets = Array.from({ length: 17_000 }, (_, index) => one.map('m').set(`k${index}`, index))
    await Promise.all(sets)
    while (two.map('m').size < 17_000) await change(two.map('m'))
    expect(two.map('m').size).toBe(17_000)
  })
})

describe('maps in real processes', () => {
  let machine: Machine

  beforeEach(() => {
    machine = new Machine()
  })

  afterEach(() => machine.close())

  it('survive a crash or exit of the writer, and a rolling restart', async () => {
    const shop = machine.checkout('shop')
    const expectAll = async (program: Program): Promise<void> => {
      await program.says('ready')
      program.tell('entries')
      expect(await program.says('entries')).toBe('entries [["a","1"],["b","2"]]')
    }
    const one = machine.start(shop)
    await one.says('ready')
    const two = machine.start(shop)
    await one.says('join')
    one.tell('set a 1')
    await one.says('set a')
    one.child.kill('SIGKILL')
    const three = machine.start(shop)
    await three.says('ready')
    two.tell('set b 2')
    two.tell('exit 0')
    await two.ended
    const four = machine.start(shop)
    await expectAll(four)
    needs('signals')
    three.child.kill('SIGTERM')
    await three.ended
    await expectAll(four)
  }, 60_000)
})

it('a new process whose heap is too small for the maps joins without waiting for the rest', async () => {
  await using world = new Deployment(1)
  const map = (await world.join()).cluster.map('m')
  for (let key = 0; key < 40; key++) await world.during(map.set(`${key}`, 'x'.repeat(50_000)))
  const small = world.start({}, { heapBytes: 2 ** 22 })
  await world.advance(2_000)
  const codes = small.cluster.health().reasons.map(({ code }) => code)
  expect(codes).toContain('maps-full')
  expect(small.node.phase).not.toBe('joining')
})
