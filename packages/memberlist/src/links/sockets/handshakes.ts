/**
 * The two kinds of TLS handshake with which a link proves that both ends have the gossip key. The
 * first bytes of a connection (the preamble) say which kind is used.
 */
export const PRE_SHARED_KEY = 1
export const CERTIFICATE = 2

/**
 * The kinds of TLS handshake that a member supports, as a range of their numbers. The member
 * announces the range in its metadata.
 */
export interface Handshakes {
  readonly lowest: number
  readonly highest: number
}

/** Bun and Deno have no TLS with pre-shared keys. */
const isNode = process.versions['bun'] === undefined && process.versions['deno'] === undefined

export const OWN_HANDSHAKES: Handshakes = {
  lowest: isNode ? PRE_SHARED_KEY : CERTIFICATE,
  highest: CERTIFICATE,
}

/**
 * The lowest-numbered kind of TLS handshake that both members support, or undefined if there is
 * none.
 */
export function commonHandshake(ours: Handshakes, theirs: Handshakes): number | undefined {
  const lowest = Math.max(ours.lowest, theirs.lowest)
  return lowest <= Math.min(ours.highest, theirs.highest) ? lowest : undefined
}
