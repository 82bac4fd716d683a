import { describe, expect, it } from 'vitest'
import { limits } from '../../src/index.ts'
import {
  type LimitedStream,
  type Shortage,
  StreamLimiter,
} from '../../src/shell/streams/stream-limiter.ts'
import type { StreamConnection } from '../../src/transport/transport.ts'

const MiB = 1024 * 1024

function party(maxPlaces = 4) {
  const clock = { now: 0 }
  const evicted: { limited: LimitedStream; why: Shortage }[] = []
  const limiter = new StreamLimiter(
    maxPlaces,
    () => clock.now,
    (limited, why) => void evicted.push({ limited, why }),
    (host) => host === 'member',
  )
  const enter = (host: string, isInbound = true): LimitedStream => {
    clock.now++
    return limiter.add({ remote: { host, port: 1 } } as StreamConnection, isInbound)
  }
  return {
    limiter,
    clock,
    enter,
    gone: () => evicted.splice(0).map(({ limited }) => limited),
    evicted,
  }
}

describe('when it limits the number of incoming streams, the stream limiter', () => {
  it('evicts the stream that has been idle longest', () => {
    const { limiter, enter, gone } = party()
    const [first, second] = ['a', 'a', 'a', 'a'].map((host) => enter(host))
    limiter.reserve(first, 0)
    enter('a')
    expect(gone()).toEqual([second])
  })

  it("evicts a stream from the host that has the most streams, even if another host's stream has been idle longer", () => {
    const { enter, gone, evicted } = party()
    enter('honest')
    const [first] = ['flood', 'flood', 'flood'].map((host) => enter(host))
    enter('joiner')
    expect(evicted[0].why).toEqual({ of: 'places', host: 'flood', amount: 3 })
    expect(gone()).toEqual([first])
  })

  it('evicts a trusted stream only after it has been idle for a second', () => {
    const { clock, enter, gone } = party(2)
    const proved = [enter('a'), enter('a')]
    for (const each of proved) each.isTrusted = true
    const refused = enter('a')
    expect(gone()).toEqual([refused])
    clock.now += 1_000
    enter('a')
    expect(gone()).toEqual([proved[0]])
  })

  it("evicts a flooding host's new stream instead of another host's stream", () => {
    const { enter, gone } = party(3)
    for (const each of [enter('flood'), enter('flood')]) each.isTrusted = true
    enter('honest')
    const late = enter('flood')
    expect(gone()).toEqual([late])
  })

  it("allows a known member's host to open many more streams than other hosts, but not an unlimited number", () => {
    const { enter, gone } = party(256)
    for (let count = 0; count < 4_000; count++) enter('member')
    expect(gone()).toEqual([])
    for (let count = 0; count < 200; count++) enter('member')
    expect(4_200 - gone().length).toBeLessThanOrEqual(256 * limits.streamsPerPlace)
  })

  it("evicts only the unknown host's streams when an unknown host and a member's host both open many streams", () => {
    const { enter, gone } = party(256)
    for (let count = 0; count < 1_000; count++) for (const host of ['flood', 'member']) enter(host)
    expect(new Set(gone().map(({ host }) => host))).toEqual(new Set(['flood']))
  })

  it('ignores outgoing streams, and frees a slot whenever a stream is removed', () => {
    const { limiter, enter, gone } = party(1)
    enter('a', false)
    for (let count = 0; count < 3; count++) limiter.remove(enter('a'))
    expect(gone()).toEqual([])
  })
})

describe('when it limits the memory of streams, the stream limiter', () => {
  const full = limits.streamBytes

  it('never grants more memory than the limit', () => {
    const { limiter, enter } = party(200)
    const held = new Map<LimitedStream, number>()
    for (let index = 0; index < 200; index++) held.set(enter(`host ${index % 7}`), 0)
    for (let round = 1; round < 40; round++) {
      for (const limited of held.keys()) {
        const bytes = (round * MiB) / 2
        if (limiter.reserve(limited, bytes)) held.set(limited, bytes)
      }
      let sum = 0
      for (const [limited, bytes] of held) if (!limited.isEvicted) sum += bytes
      expect(sum).toBeLessThanOrEqual(full)
    }
  })

  it('makes room for a small message even if another stream holds all the memory', () => {
    const { limiter, enter, gone } = party()
    const large = enter('flood')
    expect(limiter.reserve(large, full)).toBe(true)
    expect(limiter.reserve(enter('flood'), 100_000)).toBe(true)
    expect(gone()).toEqual([large])
  })

  it("makes room for another host's stream when many small, idle streams hold all the memory", () => {
    const { limiter, clock, enter } = party(256)
    for (let count = 0; count < 512; count++) limiter.reserve(enter('member'), full / 512)
    clock.now += 1_000
    expect(limiter.reserve(enter('honest'), 100)).toBe(true)
  })

  it('makes room for a large message if another host holds more memory', () => {
    const { limiter, enter, gone } = party()
    const flood = [enter('flood'), enter('flood'), enter('flood')]
    for (const each of flood) limiter.reserve(each, full / 3)
    expect(limiter.reserve(enter('honest'), full / 4)).toBe(true)
    expect(gone()).toEqual([flood[0]])
  })

  it('makes a new stream wait for memory while other streams from the same host make progress, and evicts one of those if it stalls', () => {
    const { limiter, clock, enter, gone } = party()
    const [stuck, busy] = [enter('a'), enter('a')]
    for (const each of [stuck, busy]) limiter.reserve(each, full / 2)
    const late = enter('a')
    expect(limiter.reserve(late, full / 4)).toBe(false)
    clock.now += 1_000
    limiter.reserve(busy, full / 2)
    expect(limiter.reserve(late, full / 4)).toBe(true)
    expect(gone()).toEqual([stuck])
  })

  it("does not let a flooding host evict another host's slow stream", () => {
    const { limiter, clock, enter, gone } = party()
    const slow = enter('honest')
    limiter.reserve(slow, full / 4)
    const flood = [enter('flood'), enter('flood')]
    limiter.reserve(flood[0], full / 2)
    clock.now += 2_000
    limiter.reserve(flood[0], full / 2)
    expect(limiter.reserve(flood[1], full / 2)).toBe(false)
    expect(gone()).toEqual([])
  })

  it('does not evict a stream that has already been answered', () => {
    const { limiter, clock, enter, gone } = party()
    const served = enter('a')
    limiter.reserve(served, full)
    served.isAnswered = true
    clock.now += 5_000
    expect(limiter.reserve(enter('b'), 1)).toBe(false)
    limiter.remove(served)
    expect(limiter.reserve(enter('b'), 1)).toBe(true)
    expect(gone()).toEqual([])
  })

  it('grants no more memory to an evicted stream', () => {
    const { limiter, enter } = party()
    const large = enter('a')
    limiter.reserve(large, full)
    limiter.reserve(enter('b'), 1)
    expect(limiter.reserve(large, full / 2)).toBe(false)
    limiter.remove(large)
    expect(limiter.reserve(enter('c'), full / 2)).toBe(true)
  })
})
