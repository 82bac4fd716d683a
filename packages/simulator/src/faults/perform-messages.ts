import { bytesOf, MIN_MESSAGE_BYTES, type UserMessage } from '../world/application.ts'
import type { SimulatedMember } from '../world/member.ts'
import type { World } from '../world/world.ts'
import type { Perform } from './director.ts'

export const performBroadcast: Perform<'broadcast'> = (director, step) => {
  const members = director.choose(step.who)
  director.record(members, 'broadcast')
  for (const member of members) {
    for (let left = step.count ?? 1; left > 0; left--) {
      const message = newMessage(director.world, member, step.bytes ?? 64)
      member.whenAwake(() => {
        member.application?.messages.broadcast(message)
      })
    }
  }
}

/** Sends a message directly to each chosen receiver. Reliable messages use a stream. */
export const performSend: Perform<'send'> = (director, step) => {
  const { world } = director
  const to = director.choose(step.to)
  for (const member of director.choose(step.who)) {
    const message = newMessage(world, member, step.bytes ?? 64)
    for (const receiver of to) {
      if (receiver !== member)
        member.whenAwake(() => send(world, member, receiver, message, step.reliable))
    }
  }
}

function send(
  world: World,
  member: SimulatedMember,
  to: SimulatedMember,
  message: UserMessage,
  reliable: boolean | undefined,
): void {
  const bytes = bytesOf(message)
  if (reliable === true) world.streams.send(member, to.host, bytes)
  else member.running.sendUserMessage(member.now, bytes, { host: to.host, port: to.port })
}

/**
 * Creates a user message. It is expected to reach the processes that are running now and have not
 * left.
 */
function newMessage(world: World, from: SimulatedMember, bytes: number): UserMessage {
  const audience = new Int32Array(world.capacity)
  for (const { index, processNumber, isLive, hasLeft } of world.members) {
    if (isLive && !hasLeft) audience[index] = processNumber
  }
  const message: UserMessage = {
    id: world.userMessages.length,
    from: from.index,
    at: world.now,
    bytes: Math.max(MIN_MESSAGE_BYTES, bytes),
    audience,
    reachedAt: new Float64Array(world.capacity).fill(Number.NaN),
  }
  world.userMessages.push(message)
  return message
}

export const performUpdateMeta: Perform<'update-meta'> = (director, step) => {
  const members = director.choose(step.who)
  director.record(members, 'change their metadata')
  for (const member of members) {
    const meta = new Uint8Array(step.bytes ?? 32)
    for (let at = 0; at < meta.length; at++) meta[at] = director.draws.below(256)
    member.whenAwake(() => {
      member.meta = meta
      member.beforeChange().updateMeta(member.now, meta)
    })
  }
}

/**
 * Makes members publish regularly, even after a restart. When the cluster has recovered from the
 * faults, they publish one last message, which has to reach every subscriber.
 */
export const performPublish: Perform<'publish'> = (director, step) => {
  const { world } = director
  const members = director.choose(step.who)
  director.record(members, `publish every ${step.everyMs} ms`)
  const publish = (): void => {
    for (const { name, isLive, isPaused, hasLeft } of members) {
      if (isLive && !isPaused && !hasLeft) world.topicMembers.get(name)?.publish(step.bytes ?? 100)
    }
  }
  director.repeat(step, publish)
  director.afterRecovery.push(publish)
}
