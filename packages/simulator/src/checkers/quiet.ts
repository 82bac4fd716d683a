import { pushPullIntervalMs } from '@hearsay/memberlist/engine'
import type { World } from '../world/world.ts'
import type { Checker } from './checker.ts'

/** How long a cluster may stay busy after the faults. Slower probes make that longer in proportion. */
const RECOVERY_MS = 120_000
const RECOVERY_PROBES = 120
/** Traffic is averaged over this share of the recovery time, so that a single burst is no excess. */
const WINDOW_SHARE = 0.25
const TOLERANCE = 2

/**
 * A remedy must not go on costing after its outage. Two minutes after the faults have ended, the
 * cluster sends at most twice as many packets as an idle cluster of its size, and opens at most twice
 * as many streams. The search for lost members, which is meant to go on, is not counted.
 */
export function quiet(world: World): Checker {
  const { probeIntervalMs, pushPullIntervalMs: syncIntervalMs } = world.settings
  const recoveryMs = Math.max(RECOVERY_MS, RECOVERY_PROBES * probeIntervalMs)
  let start: { at: number; packets: number; streams: number } | undefined
  return {
    look() {
      const { now, sent, scenario } = world
      if (now < scenario.safetyMs + recoveryMs) return
      const live = world.members.filter(({ isLive }) => isLive)
      // The application's own messages may take any time to be gossiped.
      const isSending = live.some(({ running }) => running.statistics().queue.user > 0)
      if (start === undefined || isSending) start = { at: now, ...sent }
      const forMs = now - start.at
      if (forMs < WINDOW_SHARE * recoveryMs) return
      // An idle member pings once and acks once in each probe interval. A window may begin just
      // before a member's turn, so each member gets a turn to spare.
      const turns = (intervalMs: number): number =>
        live.length * (1 + (intervalMs === 0 ? 0 : forMs / intervalMs))
      const idle = {
        packets: 2 * turns(probeIntervalMs),
        streams: turns(pushPullIntervalMs(syncIntervalMs, live.length)),
      }
      for (const kind of ['packets', 'streams'] as const) {
        const count = sent[kind] - start[kind]
        if (count <= TOLERANCE * idle[kind]) continue
        const text = `the cluster sent ${count} ${kind} in ${Math.round(forMs / 1_000)} s, long after the faults; an idle one sends at most ${Math.round(idle[kind])}`
        world.violated('quiet', undefined, text)
      }
      start = { at: now, ...sent }
    },
  }
}
