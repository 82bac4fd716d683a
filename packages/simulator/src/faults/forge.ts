import { Generator } from '@hearsay/virtual'
import type { SimulatedMember } from '../world/member.ts'
import type { World } from '../world/world.ts'
import type { Perform } from './director.ts'
import { ForgedMessages, spoil } from './forged-messages.ts'

/**
 * How many of the network's most recent packets are kept for hostile members to replay or corrupt.
 */
const RECENT_PACKETS = 64

/**
 * Makes members hostile. Each still runs the protocol, but also sends forged, corrupted and
 * replayed messages, by packet and by stream. Some packets carry another member's source address.
 */
export const performForge: Perform<'forge'> = (director, step) => {
  const { world } = director
  const members = director.choose(step.who)
  director.record(members, `send forged messages, one each ${step.everyMs} ms`)
  for (const member of members) {
    const draws = new Generator(world.seed, 'forger', member.index)
    const forged = new ForgedMessages(world, draws)
    member.isDisturbed = true
    director.repeat(step, () => {
      if (member.isLive && !member.isPaused) lie(world, member, draws, forged)
    })
  }
  listen(world)
}

/** Starts recording the last few packets on the network. */
function listen(world: World): void {
  const recentPackets: Uint8Array[] = []
  world.recentPackets = recentPackets
  world.recordPacket = (bytes) => {
    recentPackets.push(bytes.slice())
    if (recentPackets.length > RECENT_PACKETS) recentPackets.shift()
  }
}

function lie(
  world: World,
  member: SimulatedMember,
  draws: Generator,
  forged: ForgedMessages,
): void {
  const { members, recentPackets } = world
  const to = draws.pick(members)
  if (draws.chance(0.1)) {
    world.streams.say(member, to.host, forged.state(member))
    return
  }
  const from = draws.chance(0.3) ? draws.pick(members) : member
  const isNew = recentPackets.length === 0 || draws.chance(0.6)
  if (isNew) world.send(from, forged.packet(member), to.host)
  else {
    const bytes = draws.pick(recentPackets)
    world.send(
      from,
      draws.chance(0.3) ? bytes : spoil(bytes, draws.pick(recentPackets), draws),
      to.host,
    )
  }
}
