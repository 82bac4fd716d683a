import { createHash } from 'node:crypto'
import { linkLimits } from '@hearsay/memberlist/links'
import { RESERVED } from '../../common/checks.ts'

/**
 * Turns a host's name of any length into one that peers accept. A name that fits stays as it is, so
 * that earlier releases use the same one.
 */
export function fitName(
  name: string,
  maxBytes: number = linkLimits.nameBytes - RESERVED.length,
): string {
  if (name.isWellFormed() && Buffer.byteLength(name) <= maxBytes) return name
  // UTF-8 would give all unpaired surrogates the same bytes.
  return `#${createHash('sha256').update(name, 'utf16le').digest('base64url')}`
}
