import { describe, expect, it } from 'vitest'
import { ack, alive, nack } from './messages.ts'
import { at, bench, pingOf } from './probe-bench.ts'
import { solo } from './solo.ts'

describe('an ack', () => {
  it('is accepted from the address that was pinged', () => {
    const { me, advance } = bench()
    advance(1_000)
    me.hear([ack(pingOf(me).sequence)], at('a'))
    expect(me.told()).toEqual(['ping-complete a 0 '])
    expect(me.rejections.size).toBe(0)
  })

  it.each([
    ['another address of the same host', '10.0.0.66', 7_946],
    ['another port, behind a router', at('a'), 7_000],
  ])(
    'is accepted even if it comes from %s, since only the receiver of the ping knows the sequence number',
    (_what, host, port) => {
      const { me, advance } = bench()
      advance(1_000)
      me.hear([ack(pingOf(me).sequence)], host, port)
      expect(me.told()).toEqual(['ping-complete a 0 '])
      expect(me.rejections.size).toBe(0)
    },
  )

  it('is rejected if its sequence number is guessed, even from the right address', () => {
    const { me, advance } = bench()
    const guesses: number[] = []
    for (let second = 1; second <= 4; second++) {
      advance(second * 1_000)
      const { sequence } = pingOf(me)
      for (const guess of [0, 1, second, (guesses.at(-1) ?? 0) + 1]) {
        me.hear([ack(guess >>> 0)], at('a'))
      }
      me.hear([ack(sequence)], at('a'))
      guesses.push(sequence)
    }
    expect(me.rejectedFor('unexpected-ack')).toBe(16)
  })

  it('is accepted from a member that we asked for an indirect ping', () => {
    const { me, advance } = bench({ settings: { indirectChecks: 1 } })
    advance(1_000)
    const { sequence } = pingOf(me)
    advance(1_500)
    me.hear([ack(sequence)], me.sent()[0].to.split(':')[0])
    advance(2_000)
    expect(me.state('a')).toBe('alive')
  })

  it('is dropped if its sequence number is unknown, or if it is a duplicate', () => {
    const { me, advance } = bench()
    advance(1_000)
    const { sequence } = pingOf(me)
    me.hear([ack((sequence + 1) >>> 0)], at('a'))
    me.hear([ack(sequence), ack(sequence)], at('a'))
    expect(me.rejectedFor('unexpected-ack')).toBe(2)
    expect(me.health).toBe(0)
  })

  it('is dropped after its probe has ended', () => {
    const { me, advance } = bench()
    advance(1_000)
    const { sequence } = pingOf(me)
    advance(2_000)
    me.hear([ack(sequence)], at('a'))
    expect(me.rejectedFor('unexpected-ack')).toBe(1)
    expect(me.state('a')).toBe('suspect')
  })
})

describe('a nack', () => {
  it("counts only after indirect pings were requested, and only with the probe's sequence number", () => {
    const { me, advance } = bench()
    advance(1_000)
    const { sequence } = pingOf(me)
    me.hear([nack(sequence)], at('b'))
    advance(1_500)
    me.hear([nack((sequence + 1) >>> 0)], at('b'))
    expect(me.rejectedFor('unexpected-ack')).toBe(1)
    for (const name of ['b', 'c', 'd']) me.hear([nack(sequence)], at(name))
    advance(2_000)
    expect(me.health).toBe(0)
  })

  it('does not end the probe, which still accepts a later ack', () => {
    const { me, advance } = bench()
    advance(1_000)
    const { sequence } = pingOf(me)
    advance(1_500)
    me.hear([nack(sequence)], at('b'))
    me.hear([ack(sequence)], at('c'))
    advance(2_000)
    expect(me.state('a')).toBe('alive')
    expect(me.rejections.size).toBe(0)
  })
})

describe('a ping requested by the application', () => {
  const asking = () => {
    const result = solo()
    result.me.hear([alive('a', { host: at('a') })])
    result.me.core.membership.clear()
    result.me.told()
    const record = result.me.core.members.record(result.me.slot('a'))
    const ping = result.me.engine.ping(result.world.now, record)
    return { ...result, ping, sequence: pingOf(result.me).sequence }
  }

  it("reports the round-trip time and the ack's payload", () => {
    const { me, world, sequence } = asking()
    world.run(30)
    me.hear([ack(sequence, 'payload')], at('a'))
    expect(me.told()).toEqual(['ping-done a 30 payload'])
  })

  it('reports a timeout once, and ignores a late ack', () => {
    const { me, world, sequence } = asking()
    world.run(499)
    expect(me.told()).toEqual([])
    world.run(1)
    expect(me.told()).toEqual(['ping-done a lost '])
    me.hear([ack(sequence)], at('a'))
    expect(me.told()).toEqual([])
    expect(me.rejectedFor('unexpected-ack')).toBe(1)
  })

  it('reports no timeout after the ack has arrived', () => {
    const { me, world, sequence } = asking()
    me.hear([ack(sequence)], at('a'))
    world.run(1_000)
    expect(me.told()).toEqual(['ping-done a 0 '])
  })

  it('ignores an ack with the wrong sequence number', () => {
    const { me, sequence } = asking()
    me.hear([ack((sequence + 1) >>> 0)], at('a'))
    expect(me.told()).toEqual([])
    expect(me.rejectedFor('unexpected-ack')).toBe(1)
  })

  it("changes neither our health nor the target's state when it times out", () => {
    const { me, world } = asking()
    world.run(1_000)
    expect(me.health).toBe(0)
    expect(me.state('a')).toBe('alive')
  })

  it('reports only one timeout if it is forced to time out early', () => {
    const { me, world, ping } = asking()
    ping.timedOut()
    expect(me.told()).toEqual(['ping-done a lost '])
    world.run(1_000)
    expect(me.told()).toEqual([])
  })

  it('gets a sequence number that differs from those of all pending pings', () => {
    let draws = 0
    const { me, world } = solo({ decisions: { sequence: () => (draws++ < 4 ? 0xffffffff : 5) } })
    me.hear([alive('a', { host: at('a') })])
    const record = me.core.members.record(me.slot('a'))
    const sequences = [0, 1, 2].map(() => me.engine.ping(world.now, record).sequence)
    expect(sequences).toEqual([0xffffffff, 0, 1])
  })
})
