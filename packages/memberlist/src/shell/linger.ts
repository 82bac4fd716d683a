import { type Clock, globalClock, systemClock } from '../clock.ts'
import type { MemberlistNode } from './node.ts'

/** On a local network, a peer that has more to send opens its next stream within this time. */
const QUIET_MS = 25
/** An `ask` may have no timeout, a listener may hang, and a peer may never stop sending. */
const MAX_PERIODS = 10
/** If a test's fake timers stand still for this much real time, the wait ends. */
const REAL_LIMIT_MS = 250

/**
 * Waits for the goodbye, and until the member has had no activity for a whole period. The first
 * period includes the goodbye. A blocked event loop uses up only one period.
 */
export async function linger(
  { clock, transport, unfinished: { activity } }: MemberlistNode,
  goodbye: Promise<void>,
  deadline: number,
): Promise<void> {
  // Fake timers neither speed up nor stop the peers behind real sockets.
  const periodClock = clock === globalClock && !transport.isDeterministic ? systemClock : clock
  for (let period = 0; period < MAX_PERIODS; period++) {
    const { finished } = activity
    const delayMs = Math.min(QUIET_MS, deadline - clock.now())
    const [hasPassed] = await Promise.all([pause(periodClock, delayMs), goodbye])
    const isQuiet = activity.running === 0 && activity.finished === finished
    if (isQuiet || !hasPassed || clock.now() >= deadline) return
  }
}

/** Resolves with whether the delay has passed on that clock. */
function pause(clock: Clock, delayMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (hasPassed: boolean) => (): void => {
      for (const cancel of timers) cancel()
      resolve(hasPassed)
    }
    const timers = [clock.after(delayMs, end(true), true)]
    if (clock === globalClock) timers.push(systemClock.after(REAL_LIMIT_MS, end(false), true))
  })
}
