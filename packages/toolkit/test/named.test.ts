import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { Named } from '../src/common/named.ts'
import { silent } from '../src/config/settings.ts'
import { Limiters } from '../src/limiter/limiters.ts'
import { Maps } from '../src/map/maps.ts'
import type { Requests } from '../src/node/requests.ts'
import { Presences } from '../src/presence/presences.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

it('of many things with a name, those that nobody uses are let go, but not from who holds one', () => {
  const named = new Named<{ isInUse: boolean }>()
  const used = { isInUse: true }
  const held = { isInUse: false }
  named.keep('used', used)
  named.keep('held', held)
  for (let user = 0; user < 10_050; user++) named.keep(`user-${user}`, { isInUse: false })
  expect([...named.values()].length).toBeLessThan(100)
  expect([named.get('used'), named.get('held')]).toEqual([used, held])
  expect(named.get('held')).toBe(held)
})

it('a presence is in use while somebody is online there or listens', () => {
  const presences = new Presences({
    say: () => Object.assign(() => undefined, { [Symbol.dispose]: () => undefined }),
    failed: () => undefined,
  })
  const room = presences.get('room', { graceMs: 0 })
  expect(room.isInUse).toBe(false)
  const stop = room.on('change', () => undefined)
  expect(room.isInUse).toBe(true)
  stop()
  expect(room.isInUse).toBe(false)
  presences.entered('one', 'tracks:1', ['room', 'ann', {}], undefined)
  expect(room.isInUse).toBe(true)
})

it('a presence has those who came before it was asked for, and have not gone', () => {
  const presences = new Presences({
    say: () => Object.assign(() => undefined, { [Symbol.dispose]: () => undefined }),
    failed: () => undefined,
  })
  const [ann, bob] = [
    ['room', 'ann', 1],
    ['room', 'bob', 2],
  ]
  presences.entered('one', 'tracks:1', ann, undefined)
  presences.entered('two', 'tracks:1', bob, undefined)
  presences.entered('one', 'tracks:1', undefined, ann)
  expect(presences.get('room', {}).list()).toEqual([{ key: 'bob', metas: [2] }])
})

it('maps and limiters that nobody uses any more are let go, but not a map that somebody listens to', async () => {
  const requests = { respond: () => () => true } as unknown as Requests
  const maps = new Maps(requests, silent)
  const self = (): string => 'a'
  const limiters = new Limiters({ requests, self, owner: self, processes: () => 1 })
  const limit = { limit: 1, windowMs: 1_000 }
  maps.get('heard').on('change', () => undefined)
  const heard = new WeakRef(maps.get('heard'))
  const unused = [new WeakRef(maps.get('old')), new WeakRef(limiters.get('old', limit))]
  for (let user = 0; user < 10_050; user++) {
    maps.get(`user-${user}`)
    limiters.get(`user-${user}`, limit)
  }
  // What a weak reference gave stays for the rest of the turn.
  await new Promise((resolve) => setImmediate(resolve))
  collect()
  expect(unused.map((each) => each.deref())).toEqual([undefined, undefined])
  expect(heard.deref()).toBe(maps.get('heard'))
})
