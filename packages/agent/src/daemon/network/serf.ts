import type { Member } from '@hearsay/memberlist'
import { decodeTags, serfSettings, type Tags } from '@hearsay/serf'

/** Returns the member's Serf tags, or undefined if the member does not run the Serf protocol. */
export function serfTags(member: Member): Tags | undefined {
  return hasSerfVersions(member) ? decodeTags(member.meta) : undefined
}

function hasSerfVersions({ delegate: { min, max } }: Member): boolean {
  return min === serfSettings.delegateProtocolMin && max === serfSettings.delegateProtocolMax
}
