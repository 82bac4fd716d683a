import { sleep } from '../../common/timing.ts'
import type { Logger } from '../../config/settings.ts'
import type { Sender } from '../../runtime/hurry.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Servers } from '../../runtime/servers/servers.ts'

/** The least time that a delay must leave for the rest of the shutdown. */
const ROOM_MS = 1_000

/** Returns the delay, or 0 with a warning if the process would be killed because of it. */
export function allowedDelay(delayMs: number, { killTimeoutMs }: Sender, logger: Logger): number {
  if (delayMs === 0 || killTimeoutMs === undefined || delayMs + ROOM_MS <= killTimeoutMs)
    return delayMs
  logger.warn(
    `The shutdown skips its delay of ${delayMs} ms, because PM2 kills this process after ${killTimeoutMs} ms. Raise PM2's \`kill_timeout\`.`,
  )
  return 0
}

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
