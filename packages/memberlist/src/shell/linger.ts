import { GRACE_MS } from './messaging/recent-work.ts'
import type { MemberlistNode } from './node.ts'

/** On a local network, a peer that has more to send opens its next stream within this time. */
const QUIET_MS = 25

/**
 * Keeps a leaving member open for the messages that its peers are still sending. The goodbye can
 * take a single round trip, and a sender opens further streams only after earlier ones have ended.
 * So the member waits for a whole period without a reliable message, for `GRACE_MS` at most.
 *
 * Call this function when the goodbye begins, and its result when the goodbye has ended. The first
 * period runs between the two calls, so it adds nothing to a slow goodbye.
 */
export function startLinger({ clock, exchanges }: MemberlistNode): () => Promise<void> {
  const nextPeriod = (): Promise<void> => new Promise((resolve) => clock.after(QUIET_MS, resolve))
  let { arrived } = exchanges
  const firstPeriod = nextPeriod()
  return async () => {
    await firstPeriod
    // The loop counts periods, because a test can fake the timers and leave the clock real.
    for (let periods = 1; periods < GRACE_MS / QUIET_MS; periods++) {
      if (exchanges.arrived === arrived && exchanges.arriving.isEmpty) return
      arrived = exchanges.arrived
      await nextPeriod()
    }
  }
}
