import { ALIVE, chooseByZone, type Hooks, type KnownMember } from '@hearsay/memberlist/engine'

/**
 * Builds the engine hooks that `preferOwnZone` sets up in a real `Memberlist`. Member i is in zone
 * i mod `zones`.
 */
export function zoneHooks(zones: number | undefined): Hooks {
  if (zones === undefined) return {}
  const names = Array.from({ length: zones }, (_, index) => `zone-${index}`)
  const zoneOf = ({ record }: KnownMember): string => names[indexAt(record.address) % zones]
  return {
    choosePartners: (choice) => chooseByZone(choice, zoneOf, ({ state }) => state === ALIVE),
  }
}

/** Returns the index of the member with this address. It is the inverse of `hostOf`. */
function indexAt(address: Uint8Array): number {
  const last = address.length - 1
  return ((address[last - 2] << 16) | (address[last - 1] << 8) | address[last]) - 1
}
