import type { Settings } from '@hearsay/memberlist'
import { pushPullIntervalMs, suspicionTimeoutMs } from '@hearsay/memberlist/engine'

/** The maximum backoff before the next attempt to reach a failed member, in reconnect intervals. */
const RECONNECT_BACKOFF = 8

/**
 * In SWIM, one member may need 2n - 1 probe intervals to probe a given peer. But all n members
 * probe at the same time, so it is almost certain that some member probes that peer within this
 * many intervals.
 */
const PROBE_PERIODS = 30

/**
 * How long a cluster of `nodes` members may take to agree after all faults have ended, in ms. It is
 * the sum of the worst cases of these stages. The numbers are for the default settings:
 *
 *   local health recovers, and every member is probed   (8 + min(2n, 30)) probe intervals
 *   an unconfirmed suspicion expires                    the maximum suspicion timeout
 *   failed members and join addresses are retried       8 + 2 reconnect intervals
 *   push/pulls repair what gossip missed                2 push/pull intervals and a TCP timeout
 */
export function livenessBoundMs(settings: Settings, nodes: number): number {
  const { probeIntervalMs, awarenessMaxMultiplier, suspicionMultiplier } = settings
  const periods = awarenessMaxMultiplier + Math.min(2 * nodes, PROBE_PERIODS)
  const suspicionMs =
    settings.suspicionMaxTimeoutMultiplier *
    suspicionTimeoutMs(suspicionMultiplier, nodes, probeIntervalMs)
  const pushPullMs = pushPullIntervalMs(settings.pushPullIntervalMs, nodes)
  return Math.ceil(
    periods * probeIntervalMs +
      suspicionMs +
      (RECONNECT_BACKOFF + 2) * settings.reconnectIntervalMs +
      2 * pushPullMs +
      settings.tcpTimeoutMs,
  )
}
