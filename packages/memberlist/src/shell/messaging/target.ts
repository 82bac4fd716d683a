import { badSetting } from '../../config.ts'
import { endpointText } from '../../transport/address.ts'
import { addressError, isDialable } from '../../transport/errors.ts'
import type { Endpoint } from '../../transport/transport.ts'
import { nameRequired } from '../join/join.ts'
import type { Member } from '../member.ts'

/** A member, its name, or any address. */
export type Target = Member | string | Endpoint

export function nameOf(to: Member | string): string {
  return typeof to === 'string' ? to : to.name
}

/**
 * Checks an address without a member name.
 * @throws MemberlistError ERR_ADDRESS
 */
export function checkedAddress(to: Endpoint, requireNodeNames: boolean): Endpoint {
  if (requireNodeNames) throw nameRequired(endpointText(to.host, to.port))
  if (!isDialable(to)) throw addressError(to)
  return to
}

/**
 * Refuses text and arrays of larger numbers, which would be sent as other bytes than the caller
 * means.
 * @throws MemberlistError ERR_CONFIG
 */
export function checkBytes(bytes: Uint8Array): void {
  if (bytes instanceof Uint8Array) return
  throw badSetting('bytes', bytes, 'a Uint8Array, such as new TextEncoder().encode(text)')
}
