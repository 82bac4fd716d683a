import type { SimulatedMember } from '../world/member.ts'
import { type Checked, type Checker, memberFor, stayed } from './checker.ts'

/**
 * Messages from before the last member learned of it may still be on their way, or wait in a
 * socket.
 */
const UNDER_WAY_MS = 60_000

/**
 * No resurrection: once all running members know that a member crashed, and old messages have
 * arrived, nobody sees it again until it restarts. While one member still believes in it, for
 * instance because it was cut off, it may convince others, so we wait for all. Members with forged
 * messages about them are left out.
 */
export function noResurrection(world: Checked): Checker {
  /** Since when all members agree that it is gone. Bound: the members. */
  const gone = new Map<SimulatedMember, number>()
  return {
    lifeChanged(member) {
      if (member.isLive) gone.delete(member)
    },
    told(observer, event, subject) {
      if (event.type !== 'join' || subject === undefined || subject.isLive) return
      if (subject.isForgedAbout) return
      const since = gone.get(subject)
      if (since === undefined || world.now - since < UNDER_WAY_MS) return
      const text = `${observer.name} sees ${subject.name} as a member again, although all knew that it was gone`
      world.violated('no-resurrection', observer, text)
    },
    look() {
      for (const member of world.members) {
        if (member.isLive || gone.has(member) || member.startedAt === Number.NEGATIVE_INFINITY)
          continue
        if (stayed(world).every((observer) => !memberFor(observer, member)))
          gone.set(member, world.now)
      }
    },
  }
}
