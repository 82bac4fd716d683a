import { isIP } from 'node:net'
import {
  type GivenAddress,
  parseAddress,
  parseJoinAddress,
  withoutScheme,
} from '@hearsay/memberlist/internal'

/**
 * Whether a host, with or without a port, is a loopback address. `localhost` is the only host name
 * that is accepted, because any other name would need a DNS lookup.
 */
export function isLoopback(address: string): boolean {
  return /^(?:127(?:\.\d+){1,3}|localhost|\[?::1\]?)(?::\d+)?$/.test(address)
}

/** Parses an address to listen on or to advertise. Returns undefined if the text is none. */
export function cleanAddress(text: string): GivenAddress | undefined {
  const address = parseAddress(text)
  return typeof address !== 'string' && isHost(address.host) ? address : undefined
}

/** Normalizes an address for `join`. Returns undefined if the text is none. */
export function cleanJoinAddress(text: string): string | undefined {
  try {
    return isHost(parseJoinAddress(text, 0).host) ? withoutScheme(text) : undefined
  } catch {
    return undefined
  }
}

/**
 * A host name needs more than digits and dots. Otherwise a mistyped IPv4 address or a lone port
 * would pass as a name.
 */
function isHost(host: string): boolean {
  if (isIP(host) !== 0 || /^127(?:\.\d+){1,2}$/.test(host)) return true
  const isName = host.length <= 254 && /^(?:[\p{L}\p{M}\p{N}_-]{1,63}(?:\.|$))+$/u.test(host)
  return isName && /[^\d.]/.test(host)
}
