import { once } from 'node:events'
import { appendFileSync, mkdirSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { freePort } from '../../scripts/testing/free-port.mjs'
import { findPostgres, LocalPostgres } from '../../scripts/testing/local-postgres.ts'
import { defer } from './cleanup.ts'
import { cached, installDebian } from './install.ts'
import { isIsolated } from './isolation.ts'
import { Process, type ProcessOptions, run } from './process.ts'
import { until } from './until.ts'

export { freePort }

/** Starts a server, and waits until it accepts connections on this port of 127.0.0.1. */
export async function startServer(
  command: readonly string[],
  port: number,
  options?: ProcessOptions,
): Promise<Process> {
  const server = new Process(command, options)
  await until(`${server.name} listens on port ${port}`, async () => {
    if (!server.isRunning) throw new Error(`${server.name} ended:\n${server.output}`)
    const socket = connect(port, '127.0.0.1')
    const isOpen = await once(socket, 'connect').catch(() => false)
    socket.destroy()
    return isOpen
  })
  return server
}

/**
 * A new PostgreSQL that is removed when the test ends. Hosts reach it at the gateway of their
 * network: `server.url.replace('127.0.0.1', network.gateway)`.
 * @param settings Such as `max_connections=300`. `fsync` is off unless they turn it on.
 */
export async function startPostgres(...settings: string[]): Promise<LocalPostgres> {
  if (findPostgres() === undefined) await installDebian('pg_createcluster')
  const forHosts = isIsolated ? ['listen_addresses=0.0.0.0'] : []
  const server = await LocalPostgres.copyOf(
    await emptyData(),
    'fsync=off',
    ...forHosts,
    ...settings,
  )
  defer(() => server.remove())
  appendFileSync(join(server.folder, 'pg_hba.conf'), 'host all all 10.0.0.0/8 trust\n')
  await server.start()
  return server
}

/** Returns a data directory of PostgreSQL, which `initdb` makes once for all suites. */
async function emptyData(): Promise<string> {
  const contents = [findPostgres() ?? '', String(process.getuid?.())]
  const folder = await cached('postgres-data', contents, async (into) => {
    const fresh = await LocalPostgres.prepare()
    rmSync(into, { recursive: true, force: true })
    mkdirSync(into)
    await run(['cp', '-a', fresh.folder, join(into, 'data')])
    await fresh.remove()
  })
  return join(folder, 'data')
}
