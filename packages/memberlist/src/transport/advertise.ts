import { createSocket } from 'node:dgram'
import { networkInterfaces } from 'node:os'
import { isIPv6Host, isWildcardHost } from './address.ts'
import { Networks } from './networks.ts'

/** The private networks (RFC 1918, RFC 4193) and the carrier-grade NAT range (RFC 6598). */
export const siteNetworks = new Networks([
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  'fc00::/7',
  '100.64.0.0/10',
])
/** The link-local networks (RFC 3927, RFC 4291). */
const linkLocalNetworks = new Networks(['169.254.0.0/16', 'fe80::/10'])

/**
 * Matches the bridge interfaces of Docker, Podman, LXD, libvirt and Kubernetes. Their addresses are
 * private, and often the same on every machine.
 */
const innerBridge = /^(?:docker|br-|podman|cni|lxcbr|lxdbr|virbr)/

type Interfaces = ReturnType<typeof networkInterfaces>

let lastListed: Interfaces = {}

/** Lists the network interfaces. While that is impossible, it returns the latest list. */
function knownInterfaces(): Interfaces {
  try {
    lastListed = networkInterfaces()
  } catch {
    // Listing needs a free file descriptor, and a sandbox may forbid it altogether.
  }
  return lastListed
}

/** The IP addresses of this machine, as far as they are known. */
export function ownAddresses(): string[] {
  return Object.values(knownInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
}

/**
 * Chooses the address to advertise if the user gave none. This is normally the bound address. If
 * that is a wildcard, we pick one of this machine's addresses. We prefer private to public
 * addresses, and then IPv4 to IPv6. A container bridge is the last resort. Loopback and link-local
 * addresses never qualify, and IPv6 addresses qualify only if we are bound to `::`. Returns
 * undefined if no address qualifies.
 *
 * Go accepts only private IPv4 addresses and fails if there is none. When bound to `::`, it
 * advertises `::`.
 *
 * @param current the address advertised so far, which is kept while this machine has it
 */
export function advertiseHost(
  boundHost: string,
  current?: string,
  interfaces: Interfaces = knownInterfaces(),
): string | undefined {
  if (!isWildcardHost(boundHost)) return boundHost
  const ranked = candidates(boundHost, interfaces)
  return ranked.some(({ host }) => host === current) ? current : ranked.at(0)?.host
}

/** Returns a test for whether an address belongs to this machine. */
export function localHosts(): (host: string) => boolean {
  const own = ownAddresses()
  return (host) => host.startsWith('127.') || own.includes(host)
}

/** The maximum number of peers whose routes are looked up. */
const MAX_ROUTES = 16

/**
 * Chooses a local address that the peers can reach. If `peers` includes an address of this machine,
 * the others presumably use that address, so we prefer it. Otherwise we ask the system which source
 * address it would use to reach the peers. Returns undefined if neither method finds an address.
 *
 * @param current the address advertised so far, which is kept unless another is better
 */
export async function hostTowards(
  peers: readonly string[],
  boundHost: string,
  current: string,
  interfaces: Interfaces = knownInterfaces(),
  sourceFor: (peer: string) => Promise<string | undefined> = sourceAddress,
): Promise<string | undefined> {
  // Skip bridges: containers can reach the machine's other addresses too, but other machines cannot
  // reach a bridge.
  const own = candidates(boundHost, interfaces).flatMap(({ host, isBridge }) =>
    isBridge ? [] : host,
  )
  const listed = own.filter((host) => peers.includes(host))
  if (listed.length > 0 && !listed.includes(current)) return listed[0]
  const others = peers.filter((host) => !own.includes(host)).slice(0, MAX_ROUTES)
  const sources = await Promise.all(others.map((peer) => sourceFor(peer)))
  return [current, ...own].find((host) => sources.includes(host))
}

/** Finds the local address that routes to the peer. Connecting a UDP socket sends nothing. */
function sourceAddress(peer: string): Promise<string | undefined> {
  const socket = createSocket(isIPv6Host(peer) ? 'udp6' : 'udp4')
  return new Promise<string | undefined>((resolve) => {
    socket.on('error', () => resolve(undefined))
    socket.on('connect', () => resolve(socket.address().address))
    // Without `exclusive`, the workers of node:cluster (and so of PM2) would share one socket.
    socket.bind({ port: 0, exclusive: true }, () => socket.connect(DISCARD_PORT, peer))
  }).finally(() => socket.close())
}

const DISCARD_PORT = 9

interface Candidate {
  readonly host: string
  readonly isBridge: boolean
}

/** Returns the addresses that this machine could advertise, best first. */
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
