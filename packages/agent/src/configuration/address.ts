import { isIP } from 'node:net'
import { cleanJoinAddress, withoutScheme } from '@hearsay/input'
import { endpointText } from '@hearsay/memberlist/internal'
import { Refusal } from './refusal.ts'

export { isLoopback } from '@hearsay/input'
export { endpointText as addressText }

export interface GivenAddress {
  readonly host: string
  readonly port?: number
}

const takes = 'HOST or HOST:PORT with a port from 0 to 65535 (an IPv6 address in brackets)'
const hostName = /^(?=.{1,253}$)[a-z0-9_]([a-z0-9_-]{0,62})?(\.[a-z0-9_]([a-z0-9_-]{0,62})?)*\.?$/i

/** Parses an address such as `10.0.0.5`, `10.0.0.5:7946`, `[::1]:7946`, `::1` or `name:7946`. */
export function readAddress(given: string): GivenAddress {
  const text = withoutScheme(given)
  if (isIP(text) === 6) return { host: text }
  const [, inBrackets, name = '', digits] =
    /^(?:\[([^\]]*)\]|([^:]*))(?::([^:]*))?$/.exec(text) ?? []
  const isGood = inBrackets === undefined ? isHost(name) : isIP(inBrackets) === 6
  const port = digits === undefined ? undefined : portOf(digits)
  if (!isGood || (digits !== undefined && port === undefined)) {
    throw new Refusal(takes, undefined, 'ERR_ADDRESS')
  }
  return { host: inBrackets ?? name, ...(port !== undefined && { port }) }
}

export function readPort(text: string): number {
  const port = portOf(text)
  if (port === undefined) throw new Refusal('a port from 0 to 65535', undefined, 'ERR_ADDRESS')
  return port
}

function portOf(text: string): number | undefined {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : Number.NaN
  return port <= 65_535 ? port : undefined
}

function isHost(text: string): boolean {
  // A string of only digits and dots is never treated as a host name, so it must be a valid IPv4
  // address.
  if (/^[\d.]+$/.test(text)) return isIP(text) === 4
  return hostName.test(text)
}

/**
 * Validates an address to join, such as `10.0.0.1`, `db-3/10.0.0.2:7946` or
 * `_gossip._tcp.example.net`, and returns it as a string.
 */
export function readJoinAddress(text: string): string {
  const address = cleanJoinAddress(text)
  if (address !== undefined) return address
  const takes = 'HOST, HOST:PORT or NAME/HOST:PORT with a port from 1 to 65535'
  throw new Refusal(takes, `"${text}"`, 'ERR_ADDRESS')
}
