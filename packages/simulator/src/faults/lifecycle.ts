import { isGone } from '@hearsay/memberlist/engine'
import { hostOf, type SimulatedMember } from '../world/member.ts'
import type { World } from '../world/world.ts'

/**
 * The number of seeds. The seeds are the first members of the run, and their addresses serve as
 * join addresses.
 */
export const SEEDS = 3

/** Creates the members of the scenario and starts them. */
export function startAll(world: World): void {
  const { scenario } = world
  for (let index = 0; index < scenario.nodes; index++) world.addMember()
  for (const member of world.members) member.start()
  if (scenario.start === 'joined') introduceAll(world)
  else bootstrap(world)
}

/** Makes all members know each other, with nothing left to gossip. */
function introduceAll(world: World): void {
  const { members } = world
  const known = members.map(({ running }) => running.self)
  const seeds = seedHosts(world)
  const [first] = members
  for (const member of members) {
    if (member === first) member.running.preload(member.now, known)
    else member.running.preloadFrom(member.now, first.running)
    member.remember(seeds)
  }
}

function bootstrap(world: World): void {
  for (const member of world.members) {
    if (member.index > 0) member.join([hostOf(0)])
    else member.remember(seedHosts(world))
  }
}

export function seedHosts({ members }: World): string[] {
  return members.slice(0, SEEDS).map(({ host }) => host)
}

export function crash(world: World, member: SimulatedMember, hostLives = false): void {
  if (!member.isLive) return
  const hadLeft = member.hasLeft
  member.crash(hostLives)
  world.topicMembers.get(member.name)?.end()
  if (hadLeft) world.measuring.silent(member, world.now)
  else world.measuring.crashed(member, world.now, world.members)
  world.processChanged(member)
}

/**
 * Starts a new process for a member, and joins the seeds. `remembered` lists the addresses of peers
 * that the old process knew. The new process joins those too, but tries at most `ADDRESSES_TO_JOIN`
 * addresses in all.
 */
export function restart(
  world: World,
  member: SimulatedMember,
  remembered?: readonly string[],
): void {
  if (member.isLive) return
  world.measuring.restarted(member)
  if (remembered === undefined) member.disk = undefined
  member.start({ memory: remembered !== undefined })
  world.processChanged(member)
  const addresses = new Set([...seedHosts(world), ...(remembered ?? [])])
  addresses.delete(member.host)
  if (addresses.size > 0) member.join([...addresses].slice(0, ADDRESSES_TO_JOIN))
}

const ADDRESSES_TO_JOIN = 16

/**
 * Returns the addresses of the peers that a member sees as alive or suspected, as the member would
 * save them to disk.
 */
export function knownHosts(member: SimulatedMember): string[] {
  return member.running
    .members()
    .filter(({ isSelf, state }) => !isSelf && !isGone(state))
    .map(({ record }) => record.host)
}
