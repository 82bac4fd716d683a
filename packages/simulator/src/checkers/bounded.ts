import type { Checked, Checker } from './checker.ts'

/**
 * An engine may have this many pending timers for its periodic tasks, its own probe and relayed
 * pings. Suspicions need timers too, so the limit grows with the number of known members.
 */
const OWN_TIMERS = 64
const TIMERS_FOR_EACH_MEMBER = 8

/** Bounded memory: an engine's member table, queues and timers stay within their limits. */
export function bounded(world: Checked): Checker {
  return {
    look() {
      for (const member of world.members) {
        if (!member.isLive) continue
        const { name, pendingTimers, running } = member
        const timers = OWN_TIMERS + TIMERS_FOR_EACH_MEMBER * running.size
        const exceeded = running.exceededBounds()
        if (pendingTimers > timers) exceeded.push(`${pendingTimers} timers; the bound is ${timers}`)
        for (const what of exceeded) world.violated('bounded', member, `${name} has ${what}`)
      }
    },
  }
}
