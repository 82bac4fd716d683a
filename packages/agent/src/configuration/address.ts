import { cleanAddress, cleanJoinAddress } from '@hearsay/input'
import { endpointText, type GivenAddress, parsePort } from '@hearsay/memberlist/internal'
import { Refusal } from './refusal.ts'

export { isLoopback } from '@hearsay/input'
export { endpointText as addressText, type GivenAddress }

/** Parses an address such as `10.0.0.5`, `10.0.0.5:7946`, `[::1]:7946`, `::1` or `name:7946`. */
export function readAddress(text: string): GivenAddress {
  const address = cleanAddress(text)
  if (address !== undefined) return address
  const takes = 'HOST or HOST:PORT with a port from 0 to 65535 (an IPv6 address in brackets)'
  throw new Refusal(takes, undefined, 'ERR_ADDRESS')
}

export function readPort(text: string): number {
  const port = parsePort(text)
  if (port === undefined) throw new Refusal('a port from 0 to 65535', undefined, 'ERR_ADDRESS')
  return port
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
