import { sleep } from '../../common/timing.ts'
import type { Logger } from '../../config/settings.ts'
import type { Sender } from '../../runtime/hurry.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Servers } from '../../runtime/servers/servers.ts'

/**
 * The minimum time that must remain between the end of the shutdown delay and PM2's kill timeout.
 */
const ROOM_MS = 1_000

/**
 * Returns the shutdown delay. If the delay would leave less than `ROOM_MS` before PM2 kills the
 * process, warns and returns 0.
 */
export function allowedDelay(delayMs: number, { killTimeoutMs }: Sender, logger: Logger): number {
  if (delayMs === 0 || killTimeoutMs === undefined || delayMs + ROOM_MS <= killTimeoutMs)
    return delayMs
  logger.warn(
    `The shutdown skips its delay of ${delayMs} ms, because PM2 kills this process after ${killTimeoutMs} ms. Raise PM2's \`kill_timeout\`.`,
  )
  return 0
}

/**
 * Starts the delay between a signal and the shutdown, in an application or an agent. The servers
 * keep serving, but turn off HTTP keep-alive, so that clients reconnect. A load balancer picks a
 * server only for new connections, so a client with a persistent connection would otherwise keep
 * using this process until it closes.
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
