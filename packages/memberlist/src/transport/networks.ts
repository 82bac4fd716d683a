import { BlockList } from 'node:net'
import { shown, shownData } from '../arguments/secrets.ts'
import { MemberlistError } from '../errors.ts'
import { canonicalHost, isIPv6Host } from './address.ts'

/**
 * A set of IP networks, such as `10.0.0.0/8` and `fd00::/8`. As in Go, bits after the prefix are
 * ignored, and no IPv6 network contains an IPv4 address, not even `::/0`.
 */
export class Networks {
  private readonly ipv4 = new BlockList()
  private readonly ipv6 = new BlockList()

  /** @throws MemberlistError ERR_CONFIG for the first string that is not a valid network */
  constructor(networks: readonly string[]) {
    for (const network of networks) this.add(network)
  }

  has(address: string): boolean {
    const host = canonicalHost(address)
    return host !== undefined && this[familyOf(host)].check(host, familyOf(host))
  }

  private add(network: string): void {
    const [, address = '', digits] = /^([^/%]+)\/(0|[1-9]\d*)$/.exec(network) ?? []
    const host = canonicalHost(address) ?? ''
    const family = familyOf(host)
    // An IPv4-mapped IPv6 network stands for an IPv4 network, whose prefix is 96 bits shorter.
    const prefixBits = Number(digits) - (family === familyOf(address) ? 0 : 96)
    try {
      this[family].addSubnet(host, prefixBits, family)
    } catch {
      throw new MemberlistError(
        'ERR_CONFIG',
        `"${shown(network)}" is not a network; write an address and a prefix length, as in 10.0.0.0/8 or fd00::/8.`,
        { data: { value: shownData(network) } },
      )
    }
  }
}

function familyOf(host: string): 'ipv4' | 'ipv6' {
  return isIPv6Host(host) ? 'ipv6' : 'ipv4'
}
