import { describe, expect, it } from 'vitest'
import { limits } from '../../src/limits.ts'
import { alive, dead } from './messages.ts'
import { solo, soloSettings } from './solo.ts'

const old = { host: '10.0.0.2', incarnation: 5 }
const moved = { host: '10.0.0.3', incarnation: 6 }
const mapped = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 10, 0, 0, 2)
/** Two probe time-outs: by then it is known who answers. */
const VERDICT_MS = 1_000

/** `me`, who knows `a` at 10.0.0.2, and what was said of it since; `a` runs at these addresses. */
function knowing({
  deadNodeReclaimMs = 0,
  said = [] as readonly Uint8Array[],
  at = [] as readonly string[],
} = {}) {
  const result = solo({ settings: { deadNodeReclaimMs } })
  const { world, me } = result
  for (const address of at) {
    const [host, port = '7946'] = address.split(':')
    const quiet = { ...soloSettings, probeIntervalMs: 0, gossipIntervalMs: 0 }
    const incarnation = address === '10.0.0.2' ? 5 : 6
    const node = world.node('a', { host, port: Number(port), incarnation, settings: quiet })
    node.core.membership.clear()
  }
  me.hear([alive('a', old), ...said])
  me.told()
  me.core.membership.clear()
  return result
}

const hostOf = ({ me }: ReturnType<typeof solo>): string =>
  me.core.members.record(me.slot('a')).host

describe('an alive message with a new address for a known member', () => {
  it.each([
    ['another address', { ...moved }],
    ['another port', { ...old, port: 7_947, incarnation: 6 }],
    ['the same address in sixteen bytes', { address: mapped, incarnation: 6 }],
    ['another address, with an older incarnation', { ...moved, incarnation: 1 }],
  ])(
    'is dropped and reported as a conflict if the old address still answers (%s)',
    (_what, fields) => {
      const bench = knowing({ at: ['10.0.0.2', '10.0.0.3', '10.0.0.2:7947'] })
      bench.me.hear([alive('a', fields)])
      bench.world.run(VERDICT_MS)
      expect(bench.me.told()).toEqual([
        `conflict a with ${'host' in fields ? fields.host : '10.0.0.2'}:${'port' in fields ? fields.port : 7_946}`,
      ])
      expect(bench.me.rejectedFor('name-conflict')).toBe(1)
      expect(bench.me.core.counters.conflicts).toBe(1)
      expect(bench.me.incarnation('a')).toBe(5)
      expect(hostOf(bench)).toBe('10.0.0.2')
      expect(bench.me.queued()).toEqual([])
    },
  )

  it('moves the member if only the new address answers', () => {
    const bench = knowing({ at: ['10.0.0.3'] })
    bench.me.hear([alive('a', moved)])
    bench.world.run(VERDICT_MS + 1)
    expect(bench.me.told()).toEqual(['update a'])
    expect([hostOf(bench), bench.me.incarnation('a')]).toEqual(['10.0.0.3', 6])
    expect(bench.me.queued()).toMatchObject([{ type: 'alive', host: '10.0.0.3', incarnation: 6 }])
  })

  it('changes nothing if neither address answers', () => {
    const bench = knowing()
    bench.me.hear([alive('a', moved)])
    bench.world.run(VERDICT_MS + 1)
    expect(bench.me.told()).toEqual([])
    expect(bench.me.rejectedFor('unanswered')).toBe(1)
    expect(hostOf(bench)).toBe('10.0.0.2')
  })

  it('is gossiped provisionally if the old address is slow to answer a ping, and is corrected once that address answers', () => {
    const bench = knowing({ at: ['10.0.0.2', '10.0.0.3'] })
    const [, holder] = bench.world.nodes
    holder.pause(700)
    bench.me.hear([alive('a', moved)])
    expect(bench.me.queued()).toEqual([])
    bench.world.run(300)
    expect(bench.me.queued()).toMatchObject([{ host: '10.0.0.3', incarnation: 6 }])
    bench.world.run(VERDICT_MS)
    expect(bench.me.queued()).toMatchObject([{ host: '10.0.0.2', incarnation: 5 }])
  })

  it('is checked only once, however often it is repeated', () => {
    const bench = knowing({ at: ['10.0.0.2'] })
    for (let second = 0; second < 20; second++) {
      bench.me.hear([alive('a', moved), alive('a', { ...moved, incarnation: 3 })])
      bench.world.run(1_000)
    }
    expect(bench.me.told()).toEqual(['conflict a with 10.0.0.3:7946'])
  })
})

describe('a member that left', () => {
  it('rejoins at another address without a ping if its incarnation is higher', () => {
    const bench = knowing({ said: [dead('a', 5, 'a')] })
    bench.me.hear([alive('a', moved)])
    expect(bench.me.told()).toEqual(['join a'])
    expect(hostOf(bench)).toBe('10.0.0.3')
  })

  it('rejoins at another address with a lower incarnation once it answers a ping', () => {
    const bench = knowing({ said: [dead('a', 5, 'a')], at: ['10.0.0.2', '10.0.0.3'] })
    bench.me.hear([alive('a', { ...moved, incarnation: 1 })])
    expect(bench.me.state('a')).toBe('left')
    bench.world.run(10)
    expect(bench.me.state('a')).toBe('alive')
    expect(bench.me.incarnation('a')).toBe(1)
    expect(bench.me.told()).toEqual(['join a'])
  })

  it('is not brought back by a replayed alive message, whichever address the message contains', () => {
    const bench = knowing({ said: [dead('a', 5, 'a')] })
    bench.me.hear([alive('a', old), alive('a', { ...moved, incarnation: 2 })])
    bench.world.run(60_000)
    expect(bench.me.state('a')).toBe('left')
    expect(bench.me.told()).toEqual([])
  })
})

describe('a dead member that comes back at another address', () => {
  it('is accepted when it answers at the new address, even without deadNodeReclaimMs', () => {
    const bench = knowing({ said: [dead('a', 5, 'b')], at: ['10.0.0.3'] })
    bench.me.hear([alive('a', moved)])
    bench.world.run(VERDICT_MS + 1)
    expect(bench.me.told()).toEqual(['join a'])
    expect(hostOf(bench)).toBe('10.0.0.3')
  })

  it('is accepted without a ping once it has been dead for longer than deadNodeReclaimMs', () => {
    const bench = knowing({ deadNodeReclaimMs: 10_000, said: [dead('a', 5, 'b')] })
    bench.world.run(10_001)
    bench.me.hear([alive('a', moved)])
    expect(bench.me.state('a')).toBe('alive')
    expect(hostOf(bench)).toBe('10.0.0.3')
  })
})

describe('the member table', () => {
  it('refuses and counts members beyond maxMembers, but still updates known ones', () => {
    const { me } = solo({ settings: { maxMembers: 4 } })
    for (const name of ['a', 'b', 'c', 'd', 'e']) me.hear([alive(name, { incarnation: 5 })])
    expect(me.core.members.size).toBe(4)
    expect(me.rejectedFor('overload')).toBe(2)
    expect(me.core.registry.size).toBe(4)
    me.hear([alive('a', { incarnation: 6 })])
    expect(me.incarnation('a')).toBe(6)
  })

  it('accepts a member whose name and metadata both have the maximum size', () => {
    const { me } = solo()
    me.hear([alive('n'.repeat(limits.nameBytes), { meta: 'm'.repeat(limits.metaBytes) })])
    expect(me.core.members.size).toBe(2)
    expect(me.queued()).toHaveLength(1)
  })
})
