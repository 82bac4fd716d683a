import { endpointText } from '@hearsay/memberlist/internal'
import type { Discovery, JoinAddress, Lookup } from './discovery.ts'
import { checkLoopback } from './loopback.ts'

export function isAddressList(given: unknown): given is readonly JoinAddress[] {
  const isAddress = (each: unknown): boolean =>
    typeof each === 'string' ||
    (typeof each === 'object' && each !== null && 'host' in each && 'port' in each)
  return Array.isArray(given) && given.every(isAddress)
}

export function addressText(address: JoinAddress): string {
  return typeof address === 'string' ? address : endpointText(address.host, address.port)
}

/**
 * Turns the application's `join` function into a discovery source. A lookup fails if the result is
 * not a list of addresses. Unless `mayUseNetwork` is true, it also fails if an address is not a
 * loopback address.
 */
export function customSource(lookup: Lookup, mayUseNetwork: boolean): Discovery {
  return {
    description: 'the function in `join`',
    lookup: async (context) => {
      const answer: unknown = await lookup(context)
      if (!isAddressList(answer))
        throw new TypeError("the result must be a list such as ['10.0.0.5']")
      const addresses = answer.map(addressText)
      if (!mayUseNetwork) checkLoopback(addresses)
      return addresses
    },
  }
}
