import type { Rules } from '../../src/core/rules.ts'
import { World } from './world.ts'
import type { WorldNode } from './world-node.ts'

export type Kind = 'join' | 'change' | 'leave'

/** After this long, a member that still lacks the news counts as missed. */
const DEADLINE_MS = 4_000

interface Trials {
  /** The size of the cluster, including the newcomer. */
  readonly members: number
  readonly newcomers: number
  readonly loss?: number
  readonly rules?: Rules
  readonly seed?: number
}

/**
 * Lets newcomers, one at a time, join a quiet cluster, change their metadata and leave. Returns how
 * long each step took to reach every member, which is infinite if a member was missed.
 */
export function newsTrials({ members, newcomers, loss = 0, rules, seed }: Trials) {
  const world = new World(seed)
  const options = rules ? { rules } : {}
  const names = Array.from({ length: members - 1 }, (_, index) => `m${index}`)
  const nodes = world.cluster(names, options)
  world.run(DEADLINE_MS)
  world.network.change({ loss })
  const times: Record<Kind, number[]> = { join: [], change: [], leave: [] }
  const time = (kind: Kind, knows: (node: WorldNode) => boolean): void => {
    const since = world.now
    const isKnown = () => nodes.every(knows)
    while (!isKnown() && world.now - since < DEADLINE_MS) world.run(5)
    times[kind].push(isKnown() ? world.now - since : Number.POSITIVE_INFINITY)
    // The next step begins in a cluster that agrees, and has no gossip left.
    world.runUntil(() => isKnown() && world.live.every(({ core }) => !core.hasNews), 600_000, 200)
  }
  for (let index = 0; index < newcomers; index++) {
    const newcomer = world.node(`new${index}`, options)
    const { name, engine } = newcomer
    const isCurrent = (node: WorldNode) => node.incarnation(name) >= incarnation
    let incarnation = newcomer.incarnation()
    newcomer.join(nodes[index % nodes.length].address)
    time('join', isCurrent)
    engine.updateMeta(world.now, Buffer.from('draining'))
    incarnation = newcomer.incarnation()
    time('change', isCurrent)
    engine.leave(world.now, () => undefined)
    time('leave', (node) => !node.present().includes(name))
    newcomer.crash()
  }
  return times
}

export const missed = (times: readonly number[]): number =>
  times.filter((time) => time === Number.POSITIVE_INFINITY).length
