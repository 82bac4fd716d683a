// @module-tag simulation
import { columnOf, lossyMembers } from '@hearsay/virtual'
import { describe, expect, it } from 'vitest'
import { IS_ALL } from '../../../../test/support/variants.ts'
import { goRules, type Rules } from '../../src/core/rules.ts'
import { limits } from '../../src/limits.ts'
import { ack, alive, suspect } from './messages.ts'
import { at, type BenchOptions, bench } from './probe-bench.ts'
import { World } from './world.ts'

const letters = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => String.fromCharCode(97 + index))

/** `me` at its next probe, which is answered; whom it accuses to its face, beside the probe. */
function accusedAtNextProbe({ me, advance, world }: ReturnType<typeof bench>): string[] {
  me.said()
  advance(Math.floor(world.time.now / 1_000) * 1_000 + 1_000)
  const accused: string[] = []
  for (const { to, messages } of me.sent()) {
    const [first] = messages
    if (first.type === 'ping') me.hear([ack(first.sequence)], at(first.node))
    else if (first.type === 'suspect') accused.push(`${first.node} at ${to} by ${first.from}`)
  }
  return accused
}

function accusing(names: readonly string[], options: BenchOptions = {}, by = 'me') {
  const result = bench({ names: letters(12), ...options })
  result.me.hear(names.map((name) => suspect(name, 5, by)))
  result.me.core.membership.clear()
  return result
}

const OURS = ['l at 10.0.0.22:7946 by me']

describe('resending a suspicion to the suspected member', () => {
  it('happens in every probe interval if the local member raised the suspicion', () => {
    const scene = accusing(['l'])
    expect(accusedAtNextProbe(scene)).toEqual(OURS)
    expect(accusedAtNextProbe(scene)).toEqual(OURS)
  })

  it('stops once the member has refuted the suspicion', () => {
    const scene = accusing(['l'])
    expect(accusedAtNextProbe(scene)).toEqual(OURS)
    scene.me.hear([alive('l', { host: at('l'), incarnation: 6 })])
    expect(accusedAtNextProbe(scene)).toEqual([])
  })

  it('continues after another member confirms the suspicion, since that confirmation may only echo our own', () => {
    const scene = accusing(['l'])
    scene.me.hear([suspect('l', 5, 'b')])
    expect(accusedAtNextProbe(scene)).toEqual(OURS)
  })

  it('does not happen if another member raised the suspicion', () => {
    const scene = accusing(['l'], {}, 'b')
    expect(accusedAtNextProbe(scene)).toEqual([])
  })

  it('also happens in a cluster that is too small to confirm the suspicion', () => {
    const scene = accusing(['b'], { names: ['a', 'b'] })
    expect(accusedAtNextProbe(scene)).toEqual([`b at ${at('b')}:7946 by me`])
  })

  it('is limited to a fixed number of members per probe interval', () => {
    const many = letters(12).slice(1)
    const scene = accusing(many)
    expect(many.length).toBeGreaterThan(limits.accusationsAgain)
    expect(accusedAtNextProbe(scene)).toHaveLength(limits.accusationsAgain)
  })

  it("does not happen under Go's rules", () => {
    const scene = accusing(['l'], { rules: goRules })
    expect(accusedAtNextProbe(scene)).toEqual([])
  })
})

if (IS_ALL)
  describe('a member that loses 80% of its outgoing packets', () => {
    /** What the other nineteen told of each other's failures in five minutes. */
    function failuresOfOthers(seed: number, rules?: Rules): string[] {
      const world = new World(seed)
      const settings = { disableTcpPings: true }
      const nodes = world.cluster(letters(20), { settings, ...(rules && { rules }) })
      const wayOut = columnOf([nodes[0].index], nodes.length)
      world.network.faults.add(lossyMembers(wayOut, 'out', 0.8, undefined))
      world.run(300_000)
      return nodes
        .slice(1)
        .flatMap((node) => node.told())
        .filter((text) => /^fail [^a]/.test(text))
    }

    const seedsWithFailures = (count: number, rules?: Rules): number[] =>
      [...Array(count).keys()].filter((seed) => failuresOfOthers(seed, rules).length > 0)

    // A refutation can miss a member, so the share of such runs is small, but need not be zero.
    it('causes a healthy member to be declared dead in at most one run in ten', () => {
      expect(seedsWithFailures(20).length).toBeLessThanOrEqual(2)
    })

    it("causes healthy members to be declared dead in every run under Go's rules", () => {
      expect(seedsWithFailures(4, goRules)).toHaveLength(4)
    })
  })
