import type { StreamRequest } from '../../src/core/effects.ts'
import { World } from './world.ts'
import type { WorldNode } from './world-node.ts'

export type Outage = 'pause' | 'cut' | 'deaf' | 'mute' | 'restart'

/** After this long, a member that still lacks the returned one counts as missed. */
const DEADLINE_MS = 10_000
const STEP_MS = 5

interface Trials {
  readonly outage: Outage
  readonly members: number
  readonly count: number
  readonly loss?: number
  readonly seed?: number
}

export interface Return {
  readonly awayMs: number
  /** From the first contact until every member lists it as alive. Infinite if one was missed. */
  readonly listedMs: number
  /** How long after the first contact a member last declared it failed, or 0 if none did. */
  readonly failedMs: number
}

/** A world that records when one member first reaches another, or is reached. */
class WatchedWorld extends World {
  watched: WorldNode | undefined
  contactAt = Number.POSITIVE_INFINITY

  override carry(from: WorldNode, bytes: Uint8Array, address: string): void {
    this.note(from, address)
    super.carry(from, bytes, address)
  }

  override exchange(from: WorldNode, request: StreamRequest): void {
    if (request.kind === 'reconnect') this.note(from, `${request.to.host}:${request.to.port}`)
    else if (request.kind === 'rejoin') for (const to of request.addresses) this.note(from, to)
    super.exchange(from, request)
  }

  private note(from: WorldNode, address: string): void {
    const isContact = from === this.watched || address === this.watched?.address
    if (isContact) this.contactAt = Math.min(this.contactAt, this.now)
  }
}

/**
 * Takes one member at a time away from a quiet cluster, for 1 to 15 s. It stands still, is cut off
 * from all others, or restarts without a join address and is then called by one member.
 */
export function returnTrials({ outage, members, count, loss = 0, seed }: Trials): Return[] {
  const world = new WatchedWorld(seed)
  const nodes = world.cluster(Array.from({ length: members }, (_, index) => `m${index}`))
  const isQuiet = () => nodes.every(({ core }) => !core.hasNews && core.health === 0)
  return Array.from({ length: count }, (_, trial) => {
    world.network.change({ loss: 0 })
    world.runUntil(() => isQuiet() && world.agrees(nodes), 600_000, 1_000)
    world.network.change({ loss })
    const index = trial % members
    const away = nodes[index]
    const others = nodes.filter((node) => node !== away)
    const awayMs = 1_000 + world.draws.below(14_001)
    if (outage === 'pause') away.pause(awayMs)
    else if (outage === 'cut') world.partition([away], others)
    else if (outage === 'deaf') for (const node of others) world.cutLink(node, away)
    else if (outage === 'mute') for (const node of others) world.cutLink(away, node)
    else if (trial % 2 === 0) away.crash()
    else away.engine.leave(world.now, () => world.after(0, () => away.crash()))
    world.run(awayMs)
    world.heal()
    if (outage === 'restart') {
      away.crash()
      nodes[index] = world.node(away.name, { host: away.host })
      world.call(others[0], away.address)
    }
    const back = nodes[index]
    world.watched = back
    world.contactAt =
      outage === 'pause' || outage === 'restart' ? world.now : Number.POSITIVE_INFINITY
    const isListed = () => others.every((node) => node.state(back.name) === 'alive')
    let listedAt = world.now
    while (world.now < world.contactAt + DEADLINE_MS) {
      const wasListed = isListed()
      world.run(wasListed ? 20 * STEP_MS : STEP_MS)
      if (!wasListed) listedAt = world.now
    }
    const { contactAt } = world
    const failures = others
      .flatMap(({ events }) => events.splice(0))
      .filter(({ text }) => text.startsWith(`fail ${back.name} `))
    return {
      awayMs,
      listedMs: isListed() ? Math.max(0, listedAt - contactAt) : Number.POSITIVE_INFINITY,
      failedMs: Math.max(0, ...failures.map(({ at }) => at - contactAt)),
    }
  })
}
