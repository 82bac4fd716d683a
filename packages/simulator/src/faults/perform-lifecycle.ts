import type { SimulatedMember } from '../world/member.ts'
import type { Director, Perform } from './director.ts'
import { crash, knownHosts, restart, seedHosts } from './lifecycle.ts'

/**
 * How long a process keeps running after it has left the cluster. A `leave` step can override this
 * with `stopAfterMs`, and a rolling upgrade caps it at half of `everyMs`.
 */
const STOPS_AFTER_MS = 5_000

export const performCrash: Perform<'crash'> = (director, step) => {
  const { world } = director
  const members = director.choose(step.who)
  director.record(members, step.hostLives ? 'are killed' : 'crash')
  for (const member of members) {
    const remembered = step.memory === true ? knownHosts(member) : undefined
    crash(world, member, step.hostLives)
    if (step.downMs === undefined) continue
    startLater(director, member, director.time(step.downMs), remembered)
  }
}

export const performRestartAll: Perform<'restart-all'> = (director, step) => {
  const { world, draws } = director
  const members = director.choose('all')
  const downMs = director.time(step.downMs)
  director.record(members, `are stopped for ${Math.round(downMs)} ms, all`)
  const remembered = members.map((member) =>
    step.memory === true ? knownHosts(member) : undefined,
  )
  for (const member of members) crash(world, member)
  for (const [index, member] of members.entries()) {
    const staggerMs = draws.between(0, step.staggerMs ?? 0)
    startLater(director, member, downMs + staggerMs, remembered[index])
  }
}

/**
 * Restarts a member after a delay. If all faults end before then, `endFaults` restarts the member
 * at that point.
 */
function startLater(
  director: Director,
  member: SimulatedMember,
  delayMs: number,
  remembered: readonly string[] | undefined,
): void {
  const { world } = director
  const start = (): void => {
    if (!director.starting.delete(member.index)) return
    restart(world, member, remembered)
    const how = remembered === undefined ? 'with no memory' : 'and remembers'
    director.record([member], `starts again, ${how}`)
  }
  director.starting.set(member.index, start)
  world.after(delayMs, start)
}

export const performJoin: Perform<'join'> = (director, step) => {
  const { world } = director
  const joined: SimulatedMember[] = []
  for (let left = step.count; left > 0; left--) {
    const contact = director.choose({ draw: 1 })
    const member = world.addMember()
    member.start()
    world.processChanged(member)
    const hosts = new Set([...contact.map(({ host }) => host), ...seedHosts(world)])
    hosts.delete(member.host)
    member.join([...hosts])
    joined.push(member)
  }
  director.record(joined, 'join')
}

export const performLeave: Perform<'leave'> = (director, step) => {
  const members = director.choose(step.who)
  director.record(members, 'leave')
  for (const member of members) leave(director, member, step.stopAfterMs ?? STOPS_AFTER_MS)
}

function leave(director: Director, member: SimulatedMember, stopAfterMs: number): void {
  const { world } = director
  if (!member.isLive) return
  const { processNumber } = member
  member.whenAwake(() => {
    member.hasLeft = true
    world.topicMembers.get(member.name)?.leave()
    member.beforeChange().leave(member.now, nothing)
    world.measuring.silent(member, world.now)
  })
  world.after(stopAfterMs, () => {
    if (member.processNumber === processNumber) crash(world, member)
  })
}

/** Makes the members leave one after another, and restarts each with the new protocol version. */
export const performUpgrade: Perform<'rolling-upgrade'> = (director, step) => {
  const { world } = director
  const members = director.choose('all')
  const { everyMs, downMs, protocolVersion = 5 } = step
  director.record(members, `are upgraded, one each ${everyMs} ms`)
  for (const [index, member] of members.entries()) {
    world.after(index * everyMs, () => {
      if (!member.isLive || director.isOver) return
      const stopAfterMs = Math.min(STOPS_AFTER_MS, everyMs / 2)
      leave(director, member, stopAfterMs)
      member.settings = { ...member.settings, protocolVersion }
      startLater(director, member, stopAfterMs + downMs, undefined)
    })
  }
}

function nothing(): void {
  // The simulation does not wait until the leave message has been gossiped.
}
