import { shown, withoutSecrets } from '../arguments/secrets.ts'
import { MemberlistError } from '../errors.ts'
import { canonicalHost } from './address.ts'

/** The parts of an address to join. */
export interface JoinAddress {
  /**
   * The member's name, if one was given. As in Go, an ordinary join does not compare it with the
   * peer's real name. The name is checked only if the address was saved before a restart (see
   * `MemberlistInternals.restore`).
   */
  readonly name: string | undefined
  readonly host: string
  readonly port: number
  /** Whether `host` is an IP address, a DNS name, or a service name with SRV records. */
  readonly kind: 'literal' | 'name' | 'service'
}

/** A host as it was written, without brackets, and the port if one was given. */
export interface GivenAddress {
  readonly host: string
  readonly port?: number
}

/**
 * Parses an address, which may begin with `tcp://` or `udp://`, and has one of these forms:
 *
 *     host [":" port]
 *     "[" host "]" [":" port]    for IPv6, but any host is allowed, as in Go
 *     IPv6                       without brackets there is no room for a port
 *
 * @returns the address, or the reason why the text is none. A port outside `minPort` to 65535 is
 * such a reason.
 */
export function parseAddress(given: string, minPort = 0): GivenAddress | string {
  const text = withoutScheme(given)
  const isBracketed = text.startsWith('[')
  if (isBracketed && !text.includes(']')) return 'the closing bracket is missing'
  const parts = (isBracketed ? /^\[([^\]]*)\](?::(.*))?$/s : /^([^:]*):([^:]*)$/).exec(text)
  if (isBracketed && parts === null) return 'only a port can follow the bracket'
  const host = parts?.[1] ?? text
  const digits = parts?.[2]
  if (host === '') return 'the host is empty'
  if (host.includes(':') && canonicalHost(host) === undefined) {
    return `"${shown(host)}" is not an IPv6 address`
  }
  if (digits === undefined) return { host }
  const port = parsePort(digits) ?? -1
  return port >= minPort
    ? { host, port }
    : `the port must be a whole number from ${minPort} to 65535`
}

export function parsePort(digits: string): number | undefined {
  return /^\d+$/.test(digits) && Number(digits) <= 65_535 ? Number(digits) : undefined
}

export function withoutScheme(address: string): string {
  return address.trim().replace(/^(?:tcp|udp):\/\/([^/]*)\/?$/i, '$1')
}

/**
 * Parses `[name "/"] address`, as in `db-3/10.0.0.2:7946`. A host such as `_gossip._tcp.example` or
 * `_gossip._udp.example` takes its port from its SRV record.
 * @throws MemberlistError ERR_ADDRESS
 */
export function parseJoinAddress(given: string, defaultPort: number): JoinAddress {
  const text = withoutScheme(given)
  const slash = text.indexOf('/')
  const name = slash < 0 ? undefined : text.slice(0, slash)
  if (name === '') throw malformed(given, 'the name before the slash is empty')
  const address = parseAddress(text.slice(slash + 1), 1)
  if (typeof address === 'string') throw malformed(given, address)
  const { host, port = defaultPort } = address
  const literal = canonicalHost(host)
  if (literal !== undefined) return { name, host: literal, port, kind: 'literal' }
  if (!/^_[^.]+\._(tcp|udp)\../i.test(host)) return { name, host, port, kind: 'name' }
  if (address.port === undefined) return { name, host, port, kind: 'service' }
  throw malformed(given, 'a service name takes its port from its SRV record')
}

function malformed(text: string, why: string): MemberlistError {
  return new MemberlistError(
    'ERR_ADDRESS',
    `"${shown(text)}" is not a valid join address: ${why}. Write host, host:port, [IPv6]:port or name/host:port.`,
    { data: { address: withoutSecrets(text), reason: 'malformed' } },
  )
}
