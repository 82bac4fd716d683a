import type { Checked, Checker } from './checker.ts'

/**
 * An engine may have `OWN_TIMERS` pending timers for its periodic tasks, its own probe and the
 * pings that it relays. It may have `TIMERS_FOR_EACH_MEMBER` more for each member that it knows,
 * which covers suspicions.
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
