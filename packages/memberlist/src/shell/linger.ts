import { type Clock, globalClock, systemClock } from '../clock.ts'
import type { MemberlistNode } from './node.ts'

/** On a local network, a peer that has more to send opens its next stream within this time. */
const QUIET_MS = 25
/** An `ask` may have no timeout, a listener may hang, and a peer may never stop sending. */
const MAX_PERIODS = 10
/** A period ends after this much real time, even if a test's fake timers stand still. */
const REAL_LIMIT_MS = 250

/**
 * Waits for the goodbye, and until the member has had no activity for a whole period. The first
 * period includes the goodbye. A blocked event loop uses up only one period.
 */
export async function linger(
  { clock, unfinished: { activity } }: MemberlistNode,
  goodbye: Promise<void>,
  deadline: number,
): Promise<void> {
  for (let period = 0; period < MAX_PERIODS; period++) {
    const { finished } = activity
    await Promise.all([goodbye, pause(clock, Math.min(QUIET_MS, deadline - clock.now()))])
    const isQuiet = activity.running === 0 && activity.finished === finished
    if (isQuiet || clock.now() >= deadline) return
  }
}

function pause(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      for (const cancel of timers) cancel()
      resolve()
    }
    const timers = [clock.after(delayMs, end, true)]
    if (clock === globalClock) timers.push(systemClock.after(REAL_LIMIT_MS, end, true))
  })
}
