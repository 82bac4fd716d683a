import type { Member } from '@hearsay/memberlist'
import { decodeTags, serfSettings, type Tags } from '@hearsay/serf'
import { TAGS_MARKER } from '../../configuration/tags.ts'

/** Returns the member's Serf tags, or undefined if the member does not run the Serf protocol. */
export function serfTags(member: Member): Tags | undefined {
  return hasSerfVersions(member) ? decodeTags(member.meta) : undefined
}

/**
 * Whether the member runs Serf and announces none of hearsay's capabilities, like an agent of
 * HashiCorp's Serf or Consul.
 */
export function isSerf(member: Member): boolean {
  return hasSerfVersions(member) && member.meta[0] === TAGS_MARKER && member.speaks === undefined
}

function hasSerfVersions({ delegate: { min, max } }: Member): boolean {
  return min === serfSettings.delegateProtocolMin && max === serfSettings.delegateProtocolMax
}
