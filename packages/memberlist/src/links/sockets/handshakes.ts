/** How the two ends of a link prove the gossip key in TLS. The preamble names one of these. */
export const PRE_SHARED_KEY = 1
export const CERTIFICATE = 2

/** The handshakes that a member can do. It announces them in its metadata. */
export interface Handshakes {
  readonly lowest: number
  readonly highest: number
}

/** Those of releases up to 0.3. */
export const FIRST_HANDSHAKES: Handshakes = { lowest: PRE_SHARED_KEY, highest: PRE_SHARED_KEY }

/** Bun and Deno have no TLS with pre-shared keys. */
const isNode = process.versions['bun'] === undefined && process.versions['deno'] === undefined

export const OWN_HANDSHAKES: Handshakes = {
  lowest: isNode ? PRE_SHARED_KEY : CERTIFICATE,
  highest: CERTIFICATE,
}

/** The lowest handshake that both can do, if there is one. */
export function commonHandshake(ours: Handshakes, theirs: Handshakes): number | undefined {
  const lowest = Math.max(ours.lowest, theirs.lowest)
  return lowest <= Math.min(ours.highest, theirs.highest) ? lowest : undefined
}
