import { type CancelTimer, within } from '../clock.ts'
import { GRACE_MS } from './messaging/recent-work.ts'
import type { MemberlistNode } from './node.ts'

/** On a local network, a peer that has more to send opens its next stream within this time. */
const QUIET_MS = 25

/**
 * Keeps a leaving member open for the messages that its peers are still sending. The goodbye can
 * take a single round trip, and a sender opens further streams only after earlier ones have ended.
 * So the member waits for a whole period without a reliable message. The limit is `GRACE_MS`, or
 * longer on a busy thread, whose timers fire late.
 *
 * The first period and the limit start with the goodbye, so they add little to a slow goodbye. One
 * later step of fake timers also ends the wait, if that step runs the timers that other timers set.
 */
export async function linger(
  { clock, exchanges }: MemberlistNode,
  goodbye: Promise<void>,
  timeoutMs: number,
): Promise<void> {
  let cancelLimit: CancelTimer | undefined
  // The limit is a chain of timers, so that a blocked event loop uses up only one period of it.
  const limit = new Promise<void>((resolve) => {
    const countDown = (leftMs: number): void => {
      if (leftMs > 0) cancelLimit = clock.after(QUIET_MS, () => countDown(leftMs - QUIET_MS))
      else resolve()
    }
    countDown(GRACE_MS)
  })
  let isOver = false
  const untilQuiet = async (): Promise<void> => {
    while (!isOver) {
      const { arrived, arriving } = exchanges
      await Promise.all([goodbye, new Promise<void>((resolve) => clock.after(QUIET_MS, resolve))])
      await arriving.settled()
      if (exchanges.arrived === arrived && arriving.isEmpty) return
    }
  }
  await within(clock, timeoutMs, Promise.race([limit, untilQuiet()]), true).finally(() => {
    isOver = true
    cancelLimit?.()
  })
}
