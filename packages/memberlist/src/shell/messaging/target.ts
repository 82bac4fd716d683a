import { Buffer } from 'node:buffer'
import { types } from 'node:util'
import { badSetting } from '../../config.ts'
import { MemberlistError } from '../../errors.ts'
import { endpointText } from '../../transport/address.ts'
import { addressError, isDialable } from '../../transport/errors.ts'
import type { Endpoint } from '../../transport/transport.ts'
import { nameRequired } from '../join/join.ts'
import type { Member } from '../member.ts'

/** The recipient of a message: a member, a member's name, or any address. */
export type Target = Member | string | Endpoint

export function nameOf(to: Member | string): string {
  return typeof to === 'string' ? to : to.name
}

export function unknownMember(name: string): MemberlistError {
  const text = `No member named "${name}" is known.`
  return new MemberlistError('ERR_UNKNOWN_MEMBER', text, { data: { name } })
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
 * Encodes a string as UTF-8, and returns bytes as they are. It refuses other values, such as a
 * `Uint16Array`, which would be sent as other bytes than the caller means.
 * @param name the name of the argument, for the error message
 * @throws MemberlistError ERR_CONFIG
 */
export function bytesOf(name: string, given: Uint8Array | string): Uint8Array {
  if (types.isUint8Array(given)) return given
  if (typeof given === 'string') return Buffer.from(given)
  throw badSetting(name, given, 'a string or a Uint8Array')
}
