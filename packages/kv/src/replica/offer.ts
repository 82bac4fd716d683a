import type { StoredOffer } from '../wire/unfinished-copy.ts'
import { ReplicaHistory } from './history.ts'

/** What a peer has shown of its entries, before we had copied them all. */
export interface Offer {
  readonly receivedAt: number
  /** The id of the peer's process. */
  readonly originId: string
  /** The writes that the peer had received. */
  readonly history: ReplicaHistory | undefined
  /** The peer's checksums of the leaves in which it has entries that we have not fetched. */
  readonly leaves: Map<number, number>
  /** Whether some of those leaves were empty here before the copy, as they are at a new member. */
  readonly hadEmptyLeaves: boolean
  /** For each leaf, one key whose large value the peer has announced but not sent. */
  readonly announced: Map<number, string>
}

export function toStored({
  originId,
  history,
  leaves,
  hadEmptyLeaves,
  announced,
}: Offer): StoredOffer {
  return {
    originId,
    hasHistory: history !== undefined,
    history: history?.list() ?? [],
    leaves: Array.from(leaves, ([leaf, sum]) => ({ leaf, sum })),
    hadEmptyLeaves,
    announced: Array.from(announced, ([leaf, key]) => ({ leaf, key })),
  }
}

export function fromStored(stored: StoredOffer): Offer {
  const history = stored.hasHistory ? new ReplicaHistory() : undefined
  history?.merge(stored.history)
  return {
    // The age of the offer is unknown, so no peer can claim to have been in step at that time.
    receivedAt: Number.NEGATIVE_INFINITY,
    originId: stored.originId,
    history,
    leaves: new Map(stored.leaves.map(({ leaf, sum }) => [leaf, sum])),
    hadEmptyLeaves: stored.hadEmptyLeaves,
    announced: new Map(stored.announced.map(({ leaf, key }) => [leaf, key])),
  }
}
