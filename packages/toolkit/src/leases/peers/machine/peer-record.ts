import type { Place } from './epochs.ts'

export interface Departure {
  readonly how: 'left' | 'failed'
  readonly at: number
  /** True if the departed process had no link to this process while it was leaving. */
  readonly wasCutOff: boolean
  /** True if the process itself has sent a `bye` message, which confirms that it has left. */
  hasEnded?: true
}

/** All that the vote knows about one process. `PeerLiveness` keeps these records up to date. */
export interface PeerRecord {
  readonly id: string
  /** Missing if gossip has never listed the process, and no epoch says where it runs. */
  place?: Place | undefined
  /** When a link first reached the process. */
  metAt?: number
  /** The length of the process's leases, once it has announced that. */
  leaseMs?: number | undefined
  /** True once we have reached the process after its join, or an epoch has named it. */
  hasJoined?: true
  /** When gossip last listed the process. */
  listedAt: number
  /** When the process was last listed or named by an epoch, or we last heard of it. */
  neededAt: number
  /** When the process last sent us a message. */
  heardAt: number
  /** Since when the process has not been `up`. */
  unresponsiveSince?: number | undefined
  /** Since when the process has been `stuck` or `absent`. */
  downSince?: number | undefined
  /** Since when the process has been out of reach. See `PeerLiveness.isSilent`. */
  silentSince?: number | undefined
  /** When the process was last stuck, and the longest block in that series of blocks. */
  stuck?: { readonly at: number; readonly longestMs: number } | undefined
  departure?: Departure | undefined
  /** When we last had a sign that the process has ended. */
  endSeenAt?: number | undefined
}
