// The driver has no options for what this file does, so it reads the driver's own state.
import type { Socket } from 'node:net'
import { systemClock } from '@hearsay/memberlist/internal'
import type { ClientSession, MongoClient, ObjectId } from 'mongodb'
import type { CurrentServer } from '../database/current-server.ts'

/** After these the driver has opened a socket or set a timer. */
const EVENTS = ['connectionReady', 'serverHeartbeatSucceeded', 'serverHeartbeatFailed'] as const

/**
 * Keeps a client from holding a finished script open. With a driver that keeps its sockets and timers
 * elsewhere, a script has to call `leave`.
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

/**
 * When a connection leads to another server than the ones before it, they are closed. Otherwise a name
 * that was pointed at a copy would leave the pool talking to both servers.
 */
export function followServer(client: MongoClient, current: CurrentServer): void {
  client.on('connectionCheckedOut', ({ address, connectionId }) => {
    const servers = at(client, 'topology', 's', 'servers') as Map<string, unknown> | undefined
    const pool = at(servers?.get(address), 'pool')
    const inUse = listOf(at(pool, 'checkedOut'))
    if (!current.set(serverOf(inUse.find((each) => at(each, 'id') === connectionId)))) return
    for (const each of [...inUse, ...listOf(at(pool, 'connections'))]) {
      if (current.differsFrom(serverOf(each))) (at(each, 'socket') as Socket | undefined)?.destroy()
    }
  })
}

/** The driver adds a new transaction to the session's count only when it sends the first command. */
export function txnNumberOf(session: ClientSession): number {
  return session.serverSession.txnNumber + Number(at(session, 'txnNumberIncrement') ?? 0)
}

/** The routers of a sharded cluster take turns, and say nothing about the data behind them. */
function serverOf(connection: unknown): string | undefined {
  const hello = at(connection, 'hello')
  const id = at(hello, 'topologyVersion', 'processId') as ObjectId | undefined
  return at(hello, 'msg') === 'isdbgrid' ? undefined : id?.toString()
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
