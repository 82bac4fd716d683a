import type { Checked, Checker } from './checker.ts'

/**
 * How many timers an engine may have for its periodic tasks, its own probe, and the pings that it
 * relays for other members. Timers for suspicions are counted separately.
 */
const OWN_TIMERS = 64
const TIMERS_FOR_EACH_MEMBER = 8

/** Bounded memory: every queue and table stays within its documented limit. */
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
