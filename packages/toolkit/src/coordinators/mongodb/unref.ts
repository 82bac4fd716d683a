import { systemClock } from '@hearsay/memberlist/internal'
import type { MongoClient } from 'mongodb'

/** After these the driver has opened a socket or set a timer. */
const EVENTS = ['connectionReady', 'serverHeartbeatSucceeded', 'serverHeartbeatFailed'] as const

/**
 * Keeps a client from holding a finished script open. The driver has no option for that, so this finds
 * its sockets and timers. With a driver that keeps them elsewhere, a script has to call `leave`.
 */
export function keepInBackground(client: MongoClient): MongoClient {
  const unrefAll = (): void => {
    const state = at(client, 'topology', 's')
    const handles = [at(state, 'srvPoller', '_timeout')]
    for (const [, server] of listOf(at(state, 'servers')) as [string, unknown][]) {
      const connections = [
        at(server, 'monitor', 'connection'),
        ...listOf(at(server, 'pool', 'connections')),
        ...listOf(at(server, 'pool', 'checkedOut')),
      ]
      // This one would set itself again ten times a second, to keep up a minimum that we do not have.
      clearTimeout(at(server, 'pool', 'minPoolSizeTimer') as NodeJS.Timeout | undefined)
      handles.push(at(server, 'monitor', 'monitorId', 'timerId'))
      handles.push(...connections.map((each) => at(each, 'socket')))
    }
    for (const handle of handles as ({ destroyed?: boolean; unref?(): void } | undefined)[]) {
      // A closed socket would collect a listener each time.
      if (handle?.destroyed !== true) handle?.unref?.()
    }
  }
  for (const event of EVENTS) client.on(event, () => systemClock.defer(unrefAll))
  return client
}

/** Older releases of the driver have symbols for keys. */
function at(start: unknown, ...path: string[]): unknown {
  return path.reduce((found, name) => {
    const object = Object(found) as Record<string | symbol, unknown>
    const symbol = Object.getOwnPropertySymbols(object).find((each) => each.description === name)
    return object[symbol ?? name]
  }, start)
}

function listOf(found: unknown): unknown[] {
  return Array.from(Object(found) as Iterable<unknown>)
}
