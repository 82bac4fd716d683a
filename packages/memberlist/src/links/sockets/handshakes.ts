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

/** The first versions of Bun and Deno whose TLS can both dial and accept with a certificate. */
const LOWEST_VERSIONS = { Bun: '1.4.4', Deno: '2.8.0' }

/**
 * Returns an explanation if this runtime is too old for encrypted links, and otherwise undefined.
 */
export function outdatedRuntime(
  versions: NodeJS.Dict<string> = process.versions,
): string | undefined {
  for (const [name, lowest] of Object.entries(LOWEST_VERSIONS)) {
    const version = versions[name.toLowerCase()]
    if (version === undefined || rankOf(version) >= rankOf(lowest)) continue
    return (
      `With a key, hearsay needs ${name} ${lowest} or later, and this is ${name} ${version}. Messages and ` +
      `requests may not reach other processes. Upgrade ${name}, or run this process on Node.`
    )
  }
  return undefined
}

function rankOf(version: string): number {
  const parts = version.split('.', 3).map((part) => Number.parseInt(part, 10))
  return parts.reduce((rank, part) => rank * 1_000 + part)
}
