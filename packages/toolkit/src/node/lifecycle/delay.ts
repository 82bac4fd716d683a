import { sleep } from '../../common/timing.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Servers } from '../../runtime/servers/servers.ts'

/**
 * The delay between a signal and the shutdown, in an application or an agent. The servers go on, but
 * end keep-alive: a load balancer chooses a server only for a new connection, so a client that kept
 * its own would stay until it is refused.
 * @returns undefined if there is no delay
 */
export function beginDelay(
  servers: Servers,
  clock: Clock,
  delayMs: number,
): Promise<void> | undefined {
  servers.connections.endKeepAlive()
  return delayMs > 0 ? sleep(clock, delayMs) : undefined
}
