import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { vi } from 'vitest'
import type { LocalPostgres } from '../../../scripts/testing/local-postgres.ts'
import { freePort, installDebian, startServer } from '../../support/index.ts'
import { patiently, sql } from './support.ts'

export const PASSWORD = 'made-up-password'
export const ways = ['directly', 'behind pgbouncer'] as const

/** Starts it in transaction mode for the roles `postgres` and `limited`. Returns it, and the port of each way. */
export async function startPgbouncer(server: LocalPostgres, poolSize: number) {
  const port = await freePort()
  const write = (name: string, ...lines: string[]) =>
    writeFileSync(join(server.folder, name), `${lines.join('\n')}\n`)
  write('pg_hba.conf', 'host all postgres all trust', 'host all all all scram-sha-256')
  await sql(server.url, `CREATE ROLE limited LOGIN PASSWORD '${PASSWORD}'; SELECT pg_reload_conf()`)
  write('users', `"postgres" "${PASSWORD}"`, `"limited" "${PASSWORD}"`)
  write(
    'pgbouncer.ini',
    ...['[databases]', `* = host=127.0.0.1 port=${server.port}`, '[pgbouncer]'],
    ...['listen_addr=127.0.0.1', `listen_port=${port}`, 'unix_socket_dir='],
    ...['pool_mode=transaction', `default_pool_size=${poolSize}`, 'server_round_robin=1'],
    ...['max_client_conn=300', 'auth_type=md5', 'auth_file=users'],
  )
  const options = { ...server.user, cwd: server.folder }
  const pooler = await startServer(
    [await installDebian('pgbouncer'), 'pgbouncer.ini'],
    port,
    options,
  )
  await vi.waitFor(() => sql(urlAt(port), 'SELECT'), patiently)
  return { directly: server.port, 'behind pgbouncer': port, pooler }
}

export function urlAt(port: number, database = 'postgres', login = `postgres:${PASSWORD}`) {
  return `postgres://${login}@127.0.0.1:${port}/${database}`
}
