import { describe, expect, it } from 'vitest'
import type { Hooks } from '../../src/core/core.ts'
import { alive, dead, packetFrom, suspect, VERSIONS } from './messages.ts'
import { LONGEST_MS, solo } from './solo.ts'

describe('an alive message about an unknown member', () => {
  it('adds the member, emits a join event, and is gossiped to others', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 7, host: '10.0.0.2', port: 1_234, meta: 'blue' })])
    expect(me.state('a')).toBe('alive')
    expect(me.incarnation('a')).toBe(7)
    expect(me.told()).toEqual(['join a'])
    expect(me.queued()).toEqual([
      {
        type: 'alive',
        node: 'a',
        incarnation: 7,
        host: '10.0.0.2',
        port: 1_234,
        meta: 'blue',
        versions: [...VERSIONS],
      },
    ])
  })

  it('keeps its nil metadata and its 16-byte address unchanged when it is gossiped', () => {
    const { me } = solo()
    const address = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 10, 0, 0, 2)
    me.hear([alive('a', { address, meta: undefined }), alive('b', { meta: '' })])
    expect(me.queued()).toMatchObject([
      { node: 'a', host: '10.0.0.2', meta: undefined },
      { node: 'b', meta: '' },
    ])
    expect(me.core.members.record(me.slot('a')).address).toEqual(address)
  })

  it.each([
    ['no name', alive('')],
    ['a name over the limit', alive('n'.repeat(256))],
    ['no address', alive('a', { address: new Uint8Array(0) })],
    ['an address of five bytes', alive('a', { address: new Uint8Array(5) })],
    ['metadata over the limit', alive('a', { meta: 'm'.repeat(513) })],
    ['incarnation 0', alive('a', { incarnation: 0 })],
  ])('is rejected if it has %s', (_what, message) => {
    const { me } = solo()
    me.hear([message])
    expect(me.rejectedFor('bad-member')).toBe(1)
    expect(me.core.members.size).toBe(1)
    expect(me.core.registry.size).toBe(1)
  })

  it.each([
    ['lowest is 0', [0, 5, 2, 0, 0, 0]],
    ['highest is 0', [1, 0, 2, 0, 0, 0]],
    ['lowest is above its highest', [4, 3, 3, 0, 0, 0]],
    ['lowest is above its highest, with nothing after', [4, 3, 3]],
  ])('is rejected if its range of protocol versions is invalid (%s)', (_what, versions) => {
    const { me } = solo()
    me.hear([alive('a', { versions })])
    expect(me.state('a')).toBe('unknown')
    expect(me.rejectedFor('version')).toBe(1)
  })

  it.each([[undefined], [[]], [[1, 5]], [[1, 5, 2]], [[1, 5, 2, 0, 0]]])(
    'is accepted if its version list %j is incomplete, and is then gossiped without versions',
    (versions) => {
      const { me } = solo()
      me.hear([alive('a', { versions })])
      expect(me.state('a')).toBe('alive')
      expect(me.queued()).toMatchObject([{ node: 'a', versions: undefined }])
    },
  )
})

describe('an alive message about a known member', () => {
  it('is ignored if its incarnation is the same or older, whatever its contents', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5, meta: 'blue' })])
    me.queued()
    me.told()
    const before = me.core.counters.aliveMessages
    me.hear([alive('a', { incarnation: 5, meta: 'red' }), alive('a', { incarnation: 4 })])
    expect(me.core.counters.known).toBe(2)
    expect(me.core.counters.aliveMessages).toBe(before)
    expect(me.told()).toEqual([])
    expect(me.incarnation('a')).toBe(5)
  })

  it('replaces the metadata and emits an update event if its incarnation is newer', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5, meta: 'blue' })])
    me.told()
    me.hear([alive('a', { incarnation: 6, meta: 'red' })])
    expect(me.told()).toEqual(['update a'])
    const record = me.core.members.record(me.slot('a'))
    expect(Buffer.from(record.metaBytes).toString()).toBe('red')
    expect(me.queued()).toMatchObject([{ node: 'a', incarnation: 6, meta: 'red' }])
  })

  it('emits no update event if only the incarnation has changed', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5, meta: 'blue' })])
    me.told()
    me.hear([alive('a', { incarnation: 6, meta: 'blue' })])
    expect(me.told()).toEqual([])
    expect(me.incarnation('a')).toBe(6)
  })

  it('emits an update event if the protocol versions have changed, unlike in Go', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5 })])
    me.told()
    me.hear([alive('a', { incarnation: 6, versions: [1, 5, 4, 0, 0, 0] })])
    expect(me.told()).toEqual(['update a'])
  })

  it('keeps the known versions if it carries none', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5 })])
    me.hear([alive('a', { incarnation: 6, versions: undefined })])
    const record = me.core.members.record(me.slot('a'))
    expect([...record.versions]).toEqual([...VERSIONS])
    expect(me.told()).toEqual(['join a'])
  })

  it('is gossiped without versions if the member never sent any', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5, versions: undefined })])
    me.hear([alive('a', { incarnation: 6, versions: undefined, meta: 'new' })])
    expect(me.queued()).toMatchObject([{ meta: 'new', versions: undefined }])
  })

  it('ends a suspicion and emits an alive event if its incarnation is newer', () => {
    const { world, me } = solo()
    me.hear([alive('a', { incarnation: 5 }), suspect('a', 5, 'b')])
    me.told()
    me.hear([alive('a', { incarnation: 6 })])
    expect(me.state('a')).toBe('alive')
    expect(me.told()).toEqual(['alive a'])
    world.time.runTo(LONGEST_MS)
    expect(me.told().filter((text) => text.startsWith('fail'))).toEqual([])
  })

  it('does not end a suspicion of the same incarnation', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5 }), suspect('a', 5, 'b'), alive('a', { incarnation: 5 })])
    expect(me.state('a')).toBe('suspect')
  })

  it('brings back a dead member only if its incarnation is newer, and then emits a join event', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5 }), dead('a', 5, 'b'), alive('a', { incarnation: 5 })])
    expect(me.state('a')).toBe('dead')
    me.told()
    me.hear([alive('a', { incarnation: 6 })])
    expect(me.state('a')).toBe('alive')
    expect(me.told()).toEqual(['join a'])
  })

  it('brings back a member that left only if its incarnation is newer, and then emits a join event', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5 }), dead('a', 5, 'a'), alive('a', { incarnation: 5 })])
    expect(me.state('a')).toBe('left')
    me.told()
    me.hear([alive('a', { incarnation: 6 })])
    expect(me.told()).toEqual(['join a'])
  })

  it('replaces the message that was queued about the same member', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5 }), suspect('a', 5, 'b'), alive('a', { incarnation: 6 })])
    expect(me.queued()).toMatchObject([{ type: 'alive', incarnation: 6 }])
  })
})

describe('the judgeAlive hook', () => {
  const asked: string[] = []
  const judge = (verdict: 'accept' | 'refuse' | 'later'): Hooks => ({
    judgeAlive: (record, incarnation) => {
      asked.push(`${record.name.text} ${incarnation}`)
      return verdict
    },
  })

  it('is called for each alive message that contains something new', () => {
    asked.length = 0
    const { me } = solo({ hooks: judge('accept') })
    me.hear([alive('a', { incarnation: 5 }), alive('a', { incarnation: 5 })])
    me.hear([alive('a', { incarnation: 6 })])
    expect(asked).toEqual(['a 5', 'a 6'])
  })

  it('can refuse a message, which is counted and leaves no state behind', () => {
    const { me } = solo({ hooks: judge('refuse') })
    me.hear([alive('a'), alive('b')])
    expect(me.rejectedFor('vetoed')).toBe(2)
    expect(me.core.members.size).toBe(1)
    expect(me.core.registry.size).toBe(1)
  })

  it('can decide later, and the member is added when it accepts', () => {
    const pending: Parameters<NonNullable<Hooks['judgeAlive']>>[] = []
    const { world, me } = solo({
      hooks: {
        judgeAlive: (...question) => {
          pending.push(question)
          return 'later'
        },
      },
    })
    me.hear([alive('a', { incarnation: 5 }), alive('b', { incarnation: 3 })])
    expect(me.told()).toEqual([])
    for (const [record, incarnation] of pending) {
      const accepted = record.name.text === 'a'
      me.engine.aliveJudged(world.now, record, incarnation, packetFrom('10.0.0.9'), accepted)
    }
    expect(me.told()).toEqual(['join a'])
    expect(me.rejectedFor('vetoed')).toBe(1)
    expect(me.core.registry.size).toBe(2)
  })

  it('does not cause a member to be added twice when it asynchronously accepts two copies of the same message', () => {
    const { world, me } = solo({ hooks: { judgeAlive: () => 'later' } })
    const message = alive('a', { incarnation: 5 })
    me.hear([message, message])
    const name = me.core.registry.find(Buffer.from('a'), 0, 1)
    if (name?.latest === undefined) throw new Error('nothing was judged')
    const { latest } = name
    me.engine.aliveJudged(world.now, latest, 5, packetFrom('10.0.0.9'), true)
    me.engine.aliveJudged(world.now, latest, 5, packetFrom('10.0.0.9'), true)
    expect(me.told()).toEqual(['join a'])
    expect(me.core.counters.aliveMessages).toBe(1)
  })

  it('does not let a delayed decision override a newer message that arrived in the meantime', () => {
    let answer: 'accept' | 'later' = 'later'
    const { world, me } = solo({ hooks: { judgeAlive: () => answer } })
    me.hear([alive('a', { incarnation: 5, meta: 'old' })])
    answer = 'accept'
    me.hear([alive('a', { incarnation: 6, meta: 'new' })])
    const { name } = me.core.members.record(me.slot('a'))
    me.told()
    if (name.latest === undefined) throw new Error('there is no record')
    me.core.registry.retain(name)
    me.engine.aliveJudged(world.now, name.latest, 5, packetFrom('10.0.0.9'), true)
    expect(me.incarnation('a')).toBe(6)
    expect(me.told()).toEqual([])
  })
})

describe('the address allow list', () => {
  const hooks: Hooks = { allowsAddress: (host) => host.startsWith('10.0.0.') }

  it("rejects a member whose address is not listed, even if the sender's is", () => {
    const { me } = solo({ hooks })
    me.hear([alive('a', { host: '10.0.1.2' })], '10.0.0.9')
    expect(me.state('a')).toBe('unknown')
    expect(me.rejectedFor('address-not-allowed')).toBe(1)
  })

  it('rejects an alive message from a sender whose address is not listed', () => {
    const { me } = solo({ hooks })
    me.hear([alive('a', { host: '10.0.0.2' })], '10.0.1.9')
    expect(me.state('a')).toBe('unknown')
    expect(me.rejectedFor('address-not-allowed')).toBe(1)
  })

  it("rejects a member's move to an address that is not listed", () => {
    const { me } = solo({ hooks })
    me.hear([alive('a', { host: '10.0.0.2' }), dead('a', 1, 'a')])
    me.hear([alive('a', { host: '10.0.1.2', incarnation: 9 })], '10.0.0.9')
    expect(me.state('a')).toBe('left')
    expect(me.rejectedFor('address-not-allowed')).toBe(1)
  })

  it('accepts a member whose address is listed', () => {
    const { me } = solo({ hooks })
    me.hear([alive('a', { host: '10.0.0.2' })])
    expect(me.state('a')).toBe('alive')
    expect(me.rejections.size).toBe(0)
  })
})

describe("a member's port", () => {
  it('defaults to our own bind port if an alive message omits it', () => {
    const { me } = solo({ port: 7_777 })
    me.hear([alive('a', { port: 0 }), alive('b', { port: 1_234 })])
    expect(me.core.members.record(me.slot('a')).port).toBe(7_777)
    expect(me.core.members.record(me.slot('b')).port).toBe(1_234)
  })

  it('defaults to our own bind port if a push/pull omits it', () => {
    const { me } = solo({ port: 7_777 })
    me.merge([{ name: 'a', port: 0 }])
    expect(me.core.members.record(me.slot('a')).port).toBe(7_777)
  })

  it('is always our own bind port under protocol version 1, which has no ports', () => {
    const { me } = solo({ port: 7_777, settings: { protocolVersion: 1 } })
    me.hear([alive('a', { port: 1_234, versions: [1, 1, 1, 0, 0, 0] })])
    me.merge([{ name: 'b', port: 1_234, versions: [1, 1, 1, 0, 0, 0] }])
    expect(me.core.members.record(me.slot('a')).port).toBe(7_777)
    expect(me.core.members.record(me.slot('b')).port).toBe(7_777)
  })
})
