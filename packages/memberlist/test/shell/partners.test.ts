import { Generator } from '@hearsay/virtual'
import { describe, expect, it } from 'vitest'
import { type Member, type PartnerChoice, preferOwnZone } from '../../src/index.ts'
import { bytes, text } from './bytes.ts'
import { failure } from './errors.ts'
import { VirtualCluster } from './virtual-cluster.ts'

describe('the choosePartners delegate', () => {
  it('decides which members get gossip and push/pulls', async () => {
    await using cluster = new VirtualCluster()
    const got: string[] = []
    const asked = new Set<string>()
    const still = { probeIntervalMs: 0, pushPullIntervalMs: 0, reconnectIntervalMs: 0 }
    const others = await cluster.startAll(['b', 'c', 'd', 'e'], still)
    const choosePartners = ({ purpose, local, candidates, count }: PartnerChoice) => {
      asked.add(
        `${purpose} ${local.name} ${candidates
          .map(({ name }) => name)
          .sort()
          .join()} ${count}`,
      )
      const wanted = purpose === 'gossip' ? ['c'] : ['d', 'e']
      return [local, ...candidates.filter(({ name }) => wanted.includes(name))]
    }
    const a = await cluster.start('a', { probeIntervalMs: 0, delegate: { choosePartners } })
    await cluster.join(a, others[0])
    for (const list of others) list.on('message', () => got.push(list.local.name))
    const before = others.map((list) => list.stats().streams.accepted)
    a.broadcast(bytes('hello'))
    await cluster.elapse(3_000)
    expect(got).toEqual(['c', 'c', 'c', 'c'])
    const asks = others.map((list, index) => list.stats().streams.accepted > before[index])
    expect(asks).toEqual([false, false, true, true])
    expect([...asked].sort()).toEqual(['gossip a b,c,d,e 3', 'push-pull a b,c,d,e 1'])
  })

  it('does not affect which members are probed', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], { delegate: { choosePartners: () => [] } })
    await b.shutdown()
    await cluster.until(() => a.member('b')?.state !== 'alive', 1_000)
    expect(a.member('b')?.state).toBe('suspect')
  })

  it.each([
    ['throws', () => JSON.parse('{'), 1],
    ['rejects', () => Promise.reject(new Error('late')), 1],
    ['returns no members', () => [null], 1],
    ['returns undefined', () => undefined, 0],
  ])('falls back to random partners if it %s', async (_, choosePartners, warned) => {
    await using cluster = new VirtualCluster()
    const b = await cluster.start('b')
    const a = await cluster.start('a', { probeIntervalMs: 0, delegate: { choosePartners } })
    const codes: string[] = []
    a.on('warning', ({ code }) => codes.push(code))
    await cluster.join(a, b)
    expect(await cluster.finish(a.broadcast(bytes('hello')).finished)).toBe('sent')
    expect(codes).toEqual(Array(warned).fill('callback-failed'))
  })
})

describe('preferOwnZone', () => {
  const zoneOf = ({ meta }: Member): string => text(meta)
  const members = (zone: string, count: number, state = 'alive') =>
    Array.from({ length: count }, () => ({ name: zone, meta: bytes(zone), state }))

  /** Per cent of the partners in each zone, for a member of zone `a`. */
  function shares(candidates: object[]): Record<string, number> {
    const choose = preferOwnZone(zoneOf)
    const draws = new Generator(1, 'zones')
    const [local] = members('a', 1)
    const counts: Record<string, number> = {}
    for (let round = 0; round < 5_000; round++) {
      const randomInt = (below: number): number => draws.below(below)
      const chosen = choose({ purpose: 'gossip', local, candidates, count: 2, randomInt })
      if (new Set(chosen).size !== 2) throw new Error('Two different partners were asked for.')
      for (const { name } of chosen) counts[name] = (counts[name] ?? 0) + 0.01
    }
    return counts
  }

  const about = (share: number) => expect.closeTo(share, share < 5 ? 0 : -0.6)

  it('gives a whole remote zone, whatever its size, the same share of gossip as one member of the local zone', () => {
    expect(shares([...members('a', 49), ...members('b', 50), ...members('c', 1)])).toEqual({
      a: about(96),
      b: about(2),
      c: about(2),
    })
  })

  it('picks remote zones more often as members of the local zone fail, and picks only remote zones if the local zone has no other member', () => {
    const others = [...members('b', 25), ...members('c', 25)]
    expect(shares([...members('a', 50, 'failed'), ...others]).a).toEqual(about(50))
    expect(shares(others)).toEqual({ b: about(50), c: about(50) })
  })

  it('treats members without a zone as part of the local zone', () => {
    expect(shares([...members('a', 24), ...members('', 24), ...members('b', 25)])).toEqual({
      a: about(48),
      '': about(48),
      b: about(4),
    })
  })

  it('does not group the same candidates again', () => {
    let reads = 0
    const [local, ...others] = [...members('a', 3), ...members('b', 3)]
    const watched = Object.defineProperty(members('a', 1)[0], 'state', { get: () => reads++ })
    const choose = preferOwnZone(zoneOf)
    for (let round = 0; round < 3; round++) {
      const candidates = [watched, ...others]
      choose({ purpose: 'gossip', local, candidates, count: 2, randomInt: () => 0 })
    }
    expect(reads).toBe(1)
  })

  it('follows changes of the candidates and of the local zone between two choices', () => {
    const choose = preferOwnZone(zoneOf)
    const [a, b, c] = ['a', 'b', 'c'].flatMap((zone) => members(zone, 1))
    const candidates = [...members('a', 1), ...members('b', 1)]
    const randomInt = (below: number): number => below - 1
    const partnerOf = (local: object) =>
      choose({ purpose: 'gossip', local, candidates, count: 1, randomInt })[0]
    expect(partnerOf(a)).toBe(candidates[0])
    expect(partnerOf(b)).toBe(candidates[1])
    candidates[1] = c
    expect(partnerOf(b)).toBe(c)
    candidates.push(...members('b', 1))
    expect(partnerOf(b)).toBe(candidates[2])
  })

  it('spreads a change across zones, and notices when a member changes its zone', async () => {
    await using cluster = new VirtualCluster()
    const seen = new Set<string>()
    const choosePartners = preferOwnZone((member) => {
      seen.add(`${member.name} ${zoneOf(member)}`)
      return zoneOf(member)
    })
    const lists = await cluster.startAll(['a', 'b', 'c', 'd'], { delegate: { choosePartners } })
    const zones = ['east', 'east', 'west', 'west']
    await cluster.finish(Promise.all(lists.map((list, at) => list.updateMeta(bytes(zones[at])))))
    await cluster.until(() =>
      lists.every((list) => list.members.map(zoneOf).join() === zones.join()),
    )
    expect([...seen]).toEqual(expect.arrayContaining(['d ', 'd west']))
  })

  it('refuses an argument that is not a function', async () => {
    const error = await failure('ERR_CONFIG', () => preferOwnZone('eu-west-1a'))
    expect(error.data.name).toBe('zoneOf')
  })
})
