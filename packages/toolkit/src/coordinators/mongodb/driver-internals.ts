// Reads and changes private state of the MongoDB driver, for things that the driver has no option
// or API for.
import type { Socket } from 'node:net'
import { systemClock } from '@hearsay/memberlist/internal'
import type { ClientSession, MongoClient, ObjectId } from 'mongodb'
import type { CurrentServer } from '../database/current-server.ts'

/** The events after which the driver may have opened a socket or set a timer. */
const EVENTS = ['connectionReady', 'serverHeartbeatSucceeded', 'serverHeartbeatFailed'] as const

/**
 * Unrefs a client's sockets and timers, so that they do not keep a finished script running. If a
 * version of the driver stores them elsewhere, the script has to call `leave`.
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
      // Stop this timer. It fires ten times a second to maintain a minimum pool size, and ours is
      // 0.
      clearTimeout(at(server, 'pool', 'minPoolSizeTimer') as NodeJS.Timeout | undefined)
      handles.push(at(server, 'monitor', 'monitorId', 'timerId'))
      handles.push(...connections.map((each) => at(each, 'socket')))
    }
    for (const handle of handles as ({ destroyed?: boolean; unref?(): void } | undefined)[]) {
      // Skip closed sockets, on which each `unref` would add another listener.
      if (handle?.destroyed !== true) handle?.unref?.()
    }
  }
  for (const event of EVENTS) client.on(event, () => systemClock.defer(unrefAll))
  return client
}

/**
 * When a connection reaches a different server, closes the connections to the previous one.
 * Otherwise, after a DNS name is pointed at a copy of the database, the pool would talk to both
 * servers.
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

/**
 * Returns the number of the session's current transaction. The driver updates `txnNumber` only when
 * it sends the transaction's first command. Until then, it keeps the difference in
 * `txnNumberIncrement`.
 */
export function txnNumberOf(session: ClientSession): number {
  return session.serverSession.txnNumber + Number(at(session, 'txnNumberIncrement') ?? 0)
}

/**
 * Returns the process id of a connection's server. It is undefined for a router (mongos) of a
 * sharded cluster: the driver alternates between routers, and a different router does not mean
 * different data.
 */
function serverOf(connection: unknown): string | undefined {
  const hello = at(connection, 'hello')
  const id = at(hello, 'topologyVersion', 'processId') as ObjectId | undefined
  return at(hello, 'msg') === 'isdbgrid' ? undefined : id?.toString()
}

/**
 * Reads a nested private property of the driver. Older releases use symbols as keys, so those are
 * matched by their description.
 */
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
