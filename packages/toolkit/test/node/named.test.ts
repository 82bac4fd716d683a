// @module-tag simulation
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { Named } from '../../src/common/named.ts'
import { deploy } from '../leases/support.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

const stoppedClock = { now: () => 0, after: () => () => undefined }

it('the Named cache releases unused objects, but still returns one that the application references', () => {
  const named = new Named<{ isInUse: boolean }>(stoppedClock)
  const used = { isInUse: true }
  const held = { isInUse: false }
  named.keep('used', used)
  named.keep('held', held)
  for (let user = 0; user < 11_500; user++) named.keep(`user-${user}`, { isInUse: false })
  expect([...named.values()].length).toBeLessThan(1_600)
  expect([named.get('used'), named.get('held')]).toEqual([used, held])
  expect(named.get('held')).toBe(held)
})

it('the Named cache checks at most eight objects per call, and keeps the number of unused ones bounded', () => {
  const named = new Named(stoppedClock)
  const checks = new Uint32Array(50_000)
  let call = 0
  const thing = {
    get isInUse() {
      checks[call]++
      return false
    },
  }
  for (; call < checks.length; call++) named.keep(`user-${call}`, thing)
  expect(checks.reduce((most, each) => Math.max(most, each))).toBe(8)
  expect([...named.values()].length).toBeLessThan(14_000)
})

it('the Named cache forgets the names of garbage-collected objects as new ones are added', async () => {
  const named = new Named(stoppedClock)
  for (let round = 0; round < 4; round++) {
    for (let user = 0; user < 12_000; user++) named.keep(`${round} ${user}`, { isInUse: false })
    await new Promise((resolve) => setImmediate(resolve))
    collect()
  }
  expect(named.idle.size).toBeLessThan(25_000)
})

it('a presence counts as in use while it has online keys or listeners', async () => {
  const { world, all } = await deploy(2)
  const [{ cluster }, other] = all
  const room = cluster.presence('room', { graceMs: 0 })
  expect(room.isInUse).toBe(false)
  const stop = room.on('change', () => undefined)
  expect(room.isInUse).toBe(true)
  stop()
  expect(room.isInUse).toBe(false)
  other.cluster.presence('room').track('ann', {})
  await world.advance(10)
  expect(room.isInUse).toBe(true)
})

it('a newly opened presence lists the keys that came online earlier and are still online', async () => {
  const { world, all } = await deploy(2)
  const [{ cluster }, other] = all
  const untrack = other.cluster.presence('room').track('ann', 1)
  const untrackBob = other.cluster.presence('room').track('bob', 2)
  await world.advance(10)
  untrack()
  await world.advance(10)
  expect(cluster.presence('room', {}).list()).toEqual([{ key: 'bob', metas: [2] }])
  const changes: unknown[] = []
  cluster.presence('room').on('change', (change) => changes.push(change))
  untrackBob()
  await world.advance(6_000)
  expect(changes).toEqual([
    { joined: ['bob'], left: [] },
    { joined: [], left: ['bob'] },
  ])
})

it('unused maps and limiters are garbage collected, but a map with a listener is not', async () => {
  const { cluster } = (await deploy(1)).all[0]
  const limit = { limit: 1, windowMs: 1_000 }
  cluster.map('heard').on('change', () => undefined)
  const heard = new WeakRef(cluster.map('heard'))
  const unused = [new WeakRef(cluster.map('old')), new WeakRef(cluster.limiter('old', limit))]
  for (let user = 0; user < 10_050; user++) {
    cluster.map(`user-${user}`)
    cluster.limiter(`user-${user}`, limit)
  }
  // Wait a turn, because a WeakRef keeps its target alive until the end of the current one.
  await new Promise((resolve) => setImmediate(resolve))
  collect()
  expect(unused.map((each) => each.deref())).toEqual([undefined, undefined])
  expect(heard.deref()).toBe(cluster.map('heard'))
})
