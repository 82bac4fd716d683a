import { MemberlistError } from '@hearsay/memberlist'
import { visitorName } from 'hearsay/internal'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Readiness } from '../../src/daemon/lifecycle/readiness.ts'
import { joinFirst } from '../../src/daemon/run.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { FakeStore } from '../fakes/fake-store.ts'

/** A starting agent whose every join is turned away. Only the addresses in `refusing` give proof. */
function starting(...addresses) {
  vi.useFakeTimers()
  onTestFinished(() => vi.useRealTimers())
  const refusing = new Set(addresses)
  const list = new FakeMemberlist()
  list.internal.findMismatch = async ({ address }) =>
    refusing.has(address)
      ? { kind: 'key', address, persists: async () => refusing.has(address) }
      : undefined
  const error = new MemberlistError('ERR_PROTOCOL', 'Closed.')
  const join = vi.fn(async () => ['a:1', 'b:1', 'saved:1'].map((address) => ({ address, error })))
  const readiness = new Readiness(list, new FakeStore())
  readiness.joinRefusal.begin(['a:1', 'b:1'], 900)
  void readiness.joinRefusal.follow(join, () => {})
  const after = async (durationMs) => {
    await vi.advanceTimersByTimeAsync(durationMs)
    return readiness.reasons
  }
  return { after, join, list, refusing }
}

const refusedBy = (address) => [{ code: 'wrong-key', text: expect.stringContaining(address) }]

test('An agent that starts with the wrong gossip key stays unready as long as any member rejects that key', async () => {
  const { after, refusing } = starting('a:1', 'b:1')
  expect(await after(0)).toMatchObject([{ code: 'joining' }])
  expect(await after(60_000)).toEqual(refusedBy('a:1'))
  refusing.delete('a:1')
  expect(await after(2_000)).toEqual(refusedBy('b:1'))
  refusing.delete('b:1')
  expect(await after(2_000)).toEqual([])
})

test('An agent whose gossip key was corrected is not ready until it has joined the cluster', async () => {
  const { after, join, list, refusing } = starting('a:1')
  await after(1_000)
  refusing.clear()
  join.mockReturnValue(new Promise(() => {}))
  list.tell({ type: 'join', member: memberOf(visitorName('0123abcd')) })
  expect(await after(5_000)).toEqual(refusedBy('a:1'))
  list.tell({ type: 'join', member: memberOf('a') })
  expect(await after(0)).toEqual([])
})

test('A ready agent stays ready when a member with a different gossip key appears at one of its join addresses', async () => {
  const { after, refusing } = starting()
  expect(await after(1_000)).toEqual([])
  refusing.add('a:1')
  expect(await after(60_000)).toEqual([])
})

test('An agent becomes ready even if the saved address of a former peer now belongs to another cluster', async () => {
  expect(await starting('saved:1').after(1_000)).toEqual([])
})

test.each([[['a:1']], [[]]])(
  'With --require-join, an agent that reaches no member exits without becoming ready (join addresses: %j)',
  async (addresses) => {
    const readiness = new Readiness(new FakeMemberlist(), new FakeStore())
    const agent = { readiness, join: async () => ({ reached: 0, errors: [] }) }
    const joining = joinFirst(agent, addresses, { requireJoin: true, coordinator: 'kubernetes' })
    await expect(joining).rejects.toMatchObject({ exitCode: 3 })
    expect(readiness.reasons).toMatchObject([{ code: 'leaving' }])
  },
)
