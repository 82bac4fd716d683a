import type { SimulatedMember } from '../world/member.ts'
import { type Checked, type Checker, memberFor, stayed } from './checker.ts'

/**
 * For this long after the last member has learned of a crash, older messages may still be in
 * transit or wait in a socket.
 */
const UNDER_WAY_MS = 60_000

/**
 * No resurrection: after the cluster has learned of a crash, no member lists the crashed member
 * again until it restarts.
 *
 * A member that missed the crash may still convince others that the crashed member is alive, and so
 * may an old message. So the check begins only when all running members know of the crash and old
 * messages have arrived. It skips members that a forged message has named.
 */
export function noResurrection(world: Checked): Checker {
  /** For each crashed member, the time since which all others agree that it is gone. */
  const gone = new Map<SimulatedMember, number>()
  return {
    processChanged(member) {
      if (member.isLive) gone.delete(member)
    },
    emitted(observer, event, subject) {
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
