// Computes a key's slot as Redis Cluster does, from the CRC-16 of the key or of its `{tag}`.
export const SLOTS = 16_384

const table = Uint16Array.from({ length: 256 }, (_, byte) => {
  let sum = byte << 8
  for (let bit = 0; bit < 8; bit++) sum = (sum << 1) ^ (sum & 0x8000 ? 0x1021 : 0)
  return sum
})

/** Keys with the same `{tag}` are in the same slot, so one member has them all. */
export function slotOf(key: string, encoding: BufferEncoding = 'utf8'): number {
  // Only the first pair of braces counts, and not if it is empty.
  const tag = /^[^{]*\{([^}]+)\}/.exec(key)
  let sum = 0
  for (const byte of Buffer.from(tag?.[1] ?? key, encoding)) {
    sum = ((sum << 8) & 0xffff) ^ table[(sum >>> 8) ^ byte]
  }
  return sum % SLOTS
}
