import { createHash } from 'node:crypto'

/** The id by which `hearsay keys list` shows a gossip key. It does not reveal the key. */
export function keyId(key: Uint8Array): string {
  return createHash('sha256').update(key).digest('hex').slice(0, 16)
}
