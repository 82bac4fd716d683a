import type { Client, ClientConfig } from 'pg'
import { findDriver } from '../database/driver.ts'
import { wrongSettings } from '../database/errors.ts'
import { SetupError } from '../engine.ts'
import { ONE_HOST } from './url.ts'

export interface Driver {
  readonly Client: typeof Client
}

/** pg merges the URL, the options and its environment variables into `connectionParameters`. */
type ConfiguredClient = Client & { readonly connectionParameters?: { readonly options?: string } }

export function loadDriver(importDriver?: () => Promise<unknown>): Promise<Driver> {
  return findDriver<Driver>(importDriver, {
    name: 'pg',
    entryPoint: 'postgres',
    // Older releases of pg lack `unref`, so an idle connection would keep the process from exiting.
    isUsable: ({ Client }) => 'unref' in Client.prototype,
    // `isUsable` also accepts pg 8.7 and 8.8. The message still names 8.9 as the minimum, because
    // those two releases crash the process if the password is missing.
    needed: 'PostgreSQL as a coordinator needs the package pg, 8.9 or later',
  })
}

/**
 * Creates a client that is not connected yet. pg reads the certificates' files now, so each new
 * connection has the current ones.
 * @throws SetupError
 */
export function createClient(driver: Driver, config: ClientConfig): ConfiguredClient {
  let client: ConfiguredClient
  try {
    client = new driver.Client({
      application_name: 'hearsay',
      ...config,
      // Turn off pg's own timeout. After a blocked event loop, it would fail a login whose reply
      // has arrived but has not been read yet.
      connectionTimeoutMillis: 0,
      types: { getTypeParser: () => String },
    })
  } catch (error) {
    throw wrongSettings('PostgreSQL', error)
  }
  if (/^[^/].*,/.test(client.host)) throw new SetupError(ONE_HOST)
  // Turn off `query_timeout` and `binary` on the client itself. No option can do that once the
  // application has set them in `pg.defaults`.
  Object.assign(client.connectionParameters ?? {}, { query_timeout: 0 })
  return Object.assign(client, { binary: false })
}
