import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { IS_ALL } from '../../../../test/support/variants.ts'
import { Snapshots } from '../../src/shell/events/snapshot.ts'
import { bytes } from '../shell/bytes.ts'
import { alive, dead, suspect } from './messages.ts'
import { solo } from './solo.ts'

function observed() {
  const { world, me } = solo({ settings: { probeIntervalMs: 1_000, gossipToTheDeadMs: 2_000 } })
  const snapshots = new Snapshots(me.engine, { now: () => world.now, wallNow: () => 0 })
  const expected = () =>
    snapshots.allMembers().filter(({ state }) => state === 'alive' || state === 'suspect')
  return { world, me, snapshots, expected }
}

const step = fc.record({
  kind: fc.constantFrom(
    ...['alive', 'alive', 'suspect', 'suspect', 'fail', 'leave'],
    ...['meta', 'stall', 'wait', 'probed', 'forget'],
  ),
  name: fc.constantFrom('a', 'b', 'me', 'z', 'é', '～', '😀'),
  from: fc.constantFrom('p', 'q', 'r'),
  isNewer: fc.boolean(),
  isRead: fc.boolean(),
})

describe('the cached list of present members', () => {
  it('equals a newly built list after any sequence of changes and reads', {
    tags: 'slow',
  }, async () => {
    const check = (steps) => {
      const { world, me, snapshots, expected } = observed()
      const { members } = me.core
      for (const name of ['p', 'q', 'r']) me.hear([alive(name)])
      for (const { kind, name, from, isNewer, isRead } of steps) {
        const incarnation = me.incarnation(name) + (isNewer ? 1 : 0)
        if (kind === 'alive') me.hear([alive(name, { incarnation, meta: from })])
        if (kind === 'suspect') me.hear([suspect(name, incarnation, from)])
        if (kind === 'fail') me.hear([dead(name, incarnation, from)])
        if (kind === 'leave') me.hear([dead(name, incarnation, name)])
        if (kind === 'meta') me.engine.updateMeta(world.now, bytes(from))
        if (kind === 'stall') me.engine.stalled(world.now, 500)
        if (kind === 'wait') world.run(3_000)
        if (kind === 'forget')
          members.forget(
            (slot) => members.isGone(slot),
            () => undefined,
          )
        if (kind === 'probed' && me.slot(name) >= 0) {
          members.setRoundTrip(me.slot(name), world.now + 1)
          // A round-trip time appears in the list with the next change of any member.
          me.engine.updateMeta(world.now, bytes(from))
        }
        if (isRead) expect(snapshots.presentMembers()).toEqual(expected())
      }
    }
    await fc.assert(fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), check), {
      seed: 1,
      numRuns: IS_ALL ? 150 : 40,
    })
  })

  it('reuses the entries of unchanged members, and leaves earlier lists as they were', () => {
    const { me, snapshots } = observed()
    me.hear([alive('a'), alive('b')])
    const before = snapshots.presentMembers()
    me.hear([dead('a', 1, 'a')])
    expect(snapshots.presentMembers()[0]).toBe(before[1])
    expect(before.map(({ name }) => name)).toEqual(['a', 'b', 'me'])
  })

  it("includes every member even if the member table's change log has overflowed", () => {
    const { me, snapshots } = observed()
    snapshots.presentMembers()
    for (let index = 0; index < 1_100; index++) me.hear([alive(`m${index}`)])
    expect(snapshots.presentMembers()).toHaveLength(1_101)
  })
})
