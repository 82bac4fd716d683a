import { realpathSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Client, Pool, PoolConfig } from 'pg'
import { HearsayError } from '../../common/errors.ts'
import { SetupError } from '../engine.ts'

export interface Driver {
  readonly Client: typeof Client
  readonly Pool: typeof Pool
}

/** Finds the application's own pg, in a way that bundlers do not follow. */
export async function loadDriver(importDriver?: () => Promise<unknown>): Promise<Driver> {
  const requireFrom = (file: string): unknown =>
    process.getBuiltinModule('node:module').createRequire(file)('pg')
  const ways = [
    () => importDriver?.(),
    () => requireFrom(realpathSync(process.argv[1])),
    () => requireFrom(resolve('package.json')),
  ]
  for (const load of ways) {
    try {
      const driver = (await load()) as Driver
      // Older releases cannot let a process with an idle connection exit.
      if ('unref' in driver.Client.prototype) return driver
    } catch {
      // The next way may find it.
    }
  }
  // 8.7 and 8.8 work too, but end the process if the password is missing.
  throw new SetupError(
    'PostgreSQL as a coordinator needs the package pg, 8.9 or later: npm install pg',
  )
}

/**
 * If a login fails on our side, as without a password, pg leaves the socket open. It would keep the
 * process alive, and occupy the server for a minute at each attempt.
 */
export function closingClient(driver: Driver): typeof Client {
  return class extends driver.Client {
    constructor(...given: ConstructorParameters<typeof Client>) {
      super(...given)
      // pg's native binding has none.
      const { connection } = this as Partial<Client>
      connection?.on('error', () => connection.stream.destroy())
    }
  }
}

/** No message repeats what was given, because it may hold a password. */
export function driverOptions(connection: unknown): PoolConfig {
  if (typeof connection === 'string') return { connectionString: checkedUrl(connection.trim()) }
  if (connection instanceof URL) return driverOptions(connection.href)
  if (typeof connection !== 'object' || connection === null || 'query' in connection) {
    const given = connection === undefined ? ', but got undefined' : ', not a pool or client'
    throw new HearsayError('ERR_CONFIG', `postgres() takes a URL or the options of pg${given}.`)
  }
  // The options of an existing pool hide their password from spreading.
  const { connectionString, password } = connection as PoolConfig
  return { ...connection, password, ...(connectionString && driverOptions(connectionString)) }
}

function checkedUrl(url: string): string {
  const afterHost = /^postgres(?:ql)?:\/\/[^/?#]*(.*)$/i.exec(url)?.[1]
  // An unescaped / ? or # would turn part of the password into a host or database name.
  const isCut = afterHost === undefined || /^[^?]*@|^[^=]*@|#/.test(afterHost)
  // pg allows a user without a host, for Unix sockets.
  if (!isCut && URL.canParse(url.replace('@/', '@localhost/'))) return url
  throw new HearsayError(
    'ERR_CONFIG',
    'The URL of PostgreSQL must look like postgres://user:password@host:5432/database, with special characters in the password percent-encoded.',
  )
}
