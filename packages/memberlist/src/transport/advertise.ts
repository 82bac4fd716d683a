import { createSocket } from 'node:dgram'
import { networkInterfaces } from 'node:os'
import { isIPv6Host, isWildcardHost } from './address.ts'
import { Networks } from './networks.ts'

/** Private use (RFC 1918, RFC 4193) and carriers' own (RFC 6598). */
export const siteNetworks = new Networks([
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  'fc00::/7',
  '100.64.0.0/10',
])
/** Valid on one link only (RFC 3927, RFC 4291). */
const linkLocalNetworks = new Networks(['169.254.0.0/16', 'fe80::/10'])

/**
 * Bridges of Docker, Podman, LXD, libvirt and Kubernetes: their addresses are private, and the same on
 * every machine.
 */
const innerBridge = /^(?:docker|br-|podman|cni|lxcbr|lxdbr|virbr)/

type Interfaces = ReturnType<typeof networkInterfaces>

/**
 * The address to tell others if the user gave none: the bound one, or for a wildcard an address of
 * this machine that others may reach. Private addresses come before public ones, as in Go, and IPv4
 * before IPv6; those of bridges for containers come last. Undefined if there are only loopback and
 * link-local addresses.
 *
 * @param told the address that was advertised before: it stays while this machine has it
 *
 * Go accepts only private IPv4 addresses and fails if there is none, and when bound to `::` it
 * tells others just that.
 */
export function advertiseHost(
  boundHost: string,
  told?: string,
  interfaces: Interfaces = networkInterfaces(),
): string | undefined {
  if (!isWildcardHost(boundHost)) return boundHost
  const ranked = candidates(boundHost, interfaces)
  return ranked.some(({ host }) => host === told) ? told : ranked.at(0)?.host
}

/** Returns a test for whether an address belongs to this machine. */
export function localHosts(): (host: string) => boolean {
  let own: string[] = []
  try {
    own = Object.values(networkInterfaces()).flatMap((each = []) =>
      each.map(({ address }) => address),
    )
  } catch {
    // A sandbox may forbid listing the interfaces, and a member with a fixed address runs there.
  }
  return (host) => host.startsWith('127.') || own.includes(host)
}

/** How many peers' routes are looked up. */
const MAX_ROUTES = 16

/**
 * The address of this machine that leads to the peers: the one under which it is listed among them,
 * or else the one that the routing table uses for them. Undefined if the peers give no hint.
 *
 * @param current is kept if it is as good as another
 */
export async function hostTowards(
  peers: readonly string[],
  boundHost: string,
  current: string,
  interfaces: Interfaces = networkInterfaces(),
  sourceFor: (peer: string) => Promise<string | undefined> = sourceAddress,
): Promise<string | undefined> {
  // Containers on a bridge reach the machine's other addresses too, and other machines only those.
  const own = candidates(boundHost, interfaces).flatMap(({ host, isBridge }) =>
    isBridge ? [] : host,
  )
  const listed = own.filter((host) => peers.includes(host))
  if (listed.length > 0 && !listed.includes(current)) return listed[0]
  const others = peers.filter((host) => !own.includes(host)).slice(0, MAX_ROUTES)
  const sources = await Promise.all(others.map((peer) => sourceFor(peer)))
  return [current, ...own].find((host) => sources.includes(host))
}

/** Connecting a UDP socket asks the routing table, and sends nothing. */
function sourceAddress(peer: string): Promise<string | undefined> {
  const socket = createSocket(isIPv6Host(peer) ? 'udp6' : 'udp4')
  return new Promise<string | undefined>((resolve) => {
    socket.on('error', () => resolve(undefined))
    socket.on('connect', () => resolve(socket.address().address))
    // Workers of node:cluster, and so of PM2, would otherwise share one socket.
    socket.bind({ port: 0, exclusive: true }, () => socket.connect(DISCARD_PORT, peer))
  }).finally(() => socket.close())
}

const DISCARD_PORT = 9

interface Candidate {
  readonly host: string
  readonly isBridge: boolean
}

/** The best one first. */
function candidates(boundHost: string, interfaces: Interfaces): Candidate[] {
  const rank = ({ host, isBridge }: Candidate): number =>
    (isBridge ? 4 : 0) + (siteNetworks.has(host) ? 0 : 2) + (isIPv6Host(host) ? 1 : 0)
  return Object.entries(interfaces)
    .flatMap(([name, addresses = []]) =>
      addresses
        .filter(({ internal, address }) => !internal && !linkLocalNetworks.has(address))
        .filter(({ address }) => boundHost === '::' || !isIPv6Host(address))
        .map(({ address }) => ({ host: address, isBridge: innerBridge.test(name) })),
    )
    .sort((one, other) => rank(one) - rank(other))
}
