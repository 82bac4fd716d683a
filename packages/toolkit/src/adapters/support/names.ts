import { createHash } from 'node:crypto'
import { linkLimits } from '@hearsay/memberlist/links'
import { RESERVED } from '../../common/checks.ts'

/**
 * Hashes a name from an adapted library if peers would reject it as too long or malformed. Any
 * other name stays unchanged.
 */
export function fitName(
  name: string,
  maxBytes: number = linkLimits.nameBytes - RESERVED.length,
): string {
  if (name.isWellFormed() && Buffer.byteLength(name) <= maxBytes) return name
  // Hash the UTF-16 form, because UTF-8 would give all unpaired surrogates the same bytes.
  return `#${createHash('sha256').update(name, 'utf16le').digest('base64url')}`
}
