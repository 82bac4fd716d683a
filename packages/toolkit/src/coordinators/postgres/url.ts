import type { ClientConfig } from 'pg'
import { HearsayError } from '../../common/errors.ts'

export const ONE_HOST =
  'PostgreSQL as a coordinator takes one host, not several hosts: use a name or a proxy that leads to the primary.'

/** No message repeats what was given, because it may hold a password. */
export function driverOptions(connection: unknown): ClientConfig {
  if (typeof connection === 'string') {
    return { connectionString: withSystemRoots(checkedUrl(connection.trim())) }
  }
  if (connection instanceof URL) return driverOptions(connection.href)
  if (typeof connection !== 'object' || connection === null || 'query' in connection) {
    const given = connection === undefined ? ', but got undefined' : ', not a pool or client'
    throw new HearsayError('ERR_CONFIG', `postgres() takes a URL or the options of pg${given}.`)
  }
  // The options of an existing pool hide their password from spreading.
  const { connectionString, password } = connection as ClientConfig
  return { ...connection, password, ...(connectionString && driverOptions(connectionString)) }
}

export function parametersOf(url = ''): URLSearchParams {
  return new URLSearchParams(/\?.*/s.exec(url)?.[0])
}

function checkedUrl(url: string): string {
  const [, authority, afterHost] = /^postgres(?:ql)?:\/\/([^/?#]*)(.*)$/i.exec(url) ?? []
  // An unescaped / ? or # would turn part of the password into a host or database name.
  const isCut = afterHost === undefined || /^[^?]*@|^[^=]*@|#/.test(afterHost)
  if (!isCut && /,[^@]*$/.test(authority)) throw new HearsayError('ERR_CONFIG', ONE_HOST)
  // pg allows a user without a host, for Unix sockets.
  if (!isCut && URL.canParse(url.replace('@/', '@localhost/'))) return url
  throw new HearsayError(
    'ERR_CONFIG',
    'The URL of PostgreSQL must look like postgres://user:password@host:5432/database, with special characters in the password percent-encoded.',
  )
}

/** For libpq, `sslrootcert=system` means a full check against the usual roots. pg takes it for a file. */
function withSystemRoots(url: string): string {
  if (parametersOf(url).get('sslrootcert') !== 'system') return url
  const start = url.indexOf('?') + 1
  const others = url
    .slice(start)
    .split('&')
    .filter((each) => !/^ssl(?:rootcert|mode)=/.test(each))
  return url.slice(0, start) + [...others, 'sslmode=verify-full'].join('&')
}
