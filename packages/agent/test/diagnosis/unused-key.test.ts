import { Keyring } from '@hearsay/memberlist'
import { expect, test } from 'vitest'
import { keyId } from '../../src/configuration/key.ts'
import { JoinFailure } from '../../src/daemon/diagnosis/join-failure.ts'
import { Keys } from '../../src/daemon/network/keys.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'

test('A join address counts as refusing our gossip key once, and only until its member has joined', () => {
  const joined = memberOf('b')
  const failure = new JoinFailure(new FakeMemberlist([joined]), [])
  const failed = (resolved, reason) => ({ address: 'x', resolved, error: { data: { reason } } })
  const [refusing, down] = [1, 2].map((port) => ({ host: '10.9.9.9', port }))
  failure.record([
    ...[joined, refusing, refusing].map((each) => failed(each, 'undecryptable')),
    failed(down, 'ECONNREFUSED'),
  ])
  expect(failure.keyRefusals).toBe(1)
})

test('A given key is no longer unused once a Serf cluster has made it the primary key', () => {
  const [saved, given] = [1, 2].map((byte) => new Uint8Array(32).fill(byte))
  const keys = new Keys(new Keyring([saved, given]), () => {}, given)
  keys.keyring.use(given)
  expect(keys.unusedId).toBeUndefined()
})

test('A given key that was removed cannot be brought back by its id', () => {
  const [current, retired] = [1, 2].map((byte) => new Uint8Array(32).fill(byte))
  const keys = new Keys(new Keyring([current, retired]), () => {}, retired)
  keys.remove(keyId(retired))
  expect(() => keys.add(keyId(retired), true)).toThrow(/No key here has the id/)
})

test('A given key stays available by its id when another key is removed', () => {
  const [current, other, given] = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte))
  const keys = new Keys(new Keyring([current, other]), () => {}, given)
  keys.remove(keyId(other))
  expect(keys.unusedId).toBe(keyId(given))
})

test('`keys add` refuses the id of a given key, which may be a retired one', () => {
  const [current, retired] = [1, 2].map((byte) => new Uint8Array(32).fill(byte))
  const keys = new Keys(new Keyring([current]), () => {}, retired)
  expect(() => keys.add(keyId(retired), false)).toThrow(/No key here has the id/)
})
