import { shown, shownData } from '../arguments/secrets.ts'
import { MemberlistError } from '../errors.ts'
import { bytesFromHost, isMapped } from '../wire/host.ts'
import { isIPv6Host } from './address.ts'

interface Network {
  readonly bytes: Uint8Array
  readonly prefixBits: number
}

/**
 * A set of IP networks, such as `10.0.0.0/8` and `fd00::/8`. As in Go, bits after the prefix are
 * ignored, and no IPv6 network contains an IPv4 address, not even `::/0`. Node's `BlockList` takes
 * milliseconds to load.
 */
export class Networks {
  private readonly networks: readonly Network[]

  /** @throws MemberlistError ERR_CONFIG for the first string that is not a valid network */
  constructor(networks: readonly string[]) {
    this.networks = networks.map(parseNetwork)
  }

  has(address: string): boolean {
    const bytes = addressBytes(address)
    return bytes !== undefined && this.networks.some((network) => contains(network, bytes))
  }
}

function parseNetwork(network: string): Network {
  const [, address = '', digits] = /^([^/%]+)\/(0|[1-9]\d*)$/.exec(network) ?? []
  const bytes = addressBytes(address)
  // An IPv4-mapped IPv6 network stands for an IPv4 network, whose prefix is 96 bits shorter.
  const prefixBits = Number(digits) - (bytes?.length === 4 && isIPv6Host(address) ? 96 : 0)
  if (bytes !== undefined && prefixBits >= 0 && prefixBits <= 8 * bytes.length) {
    return { bytes, prefixBits }
  }
  throw new MemberlistError(
    'ERR_CONFIG',
    `"${shown(network)}" is not a network; write an address and a prefix length, as in 10.0.0.0/8 or fd00::/8.`,
    { data: { value: shownData(network) } },
  )
}

/** Parses an address. IPv4 gives 4 bytes, even in IPv6-mapped form, and only IPv6 may have a zone. */
function addressBytes(address: string): Uint8Array | undefined {
  const [host, zone] = address.split('%')
  const parsed = bytesFromHost(host)
  const bytes = parsed?.length === 16 && isMapped(parsed) ? parsed.subarray(12) : parsed
  return zone === undefined || bytes?.length === 16 ? bytes : undefined
}

function contains({ bytes, prefixBits }: Network, address: Uint8Array): boolean {
  if (address.length !== bytes.length) return false
  for (let at = 0; 8 * at < prefixBits; at++) {
    const ignoredBits = Math.max(0, 8 * (at + 1) - prefixBits)
    if ((bytes[at] ^ address[at]) >> ignoredBits !== 0) return false
  }
  return true
}
