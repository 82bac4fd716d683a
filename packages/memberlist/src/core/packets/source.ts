/** The source or destination of a packet. For a known member, this is its `NodeRecord`. */
export interface Address {
  readonly host: string
  readonly port: number
}

/**
 * The origin of a message, which decides how far we trust it. `via` is one of these:
 *
 * - `packet`: anyone can send a packet, with any source address.
 * - `stream`: the host is genuine, since a TCP connection cannot come from a forged address.
 * - `answer`: the reply on a stream that we opened. We chose the peer, so the peer exists, and no
 *   other host can slip in a replay of an old message.
 * - `self`: no message arrived. We reached the result ourselves, as after a failed probe.
 *
 * The port of a stream is meaningless. The object is reused after the call, so copy it to keep it.
 */
export interface Source extends Address {
  readonly via: 'packet' | 'stream' | 'answer' | 'self'
}

export const OURSELVES: Source = { host: '', port: 0, via: 'self' }

export function isProven({ via }: Source): boolean {
  return via !== 'packet'
}
