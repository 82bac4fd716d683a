import type { Epoch, History } from './epochs.ts'

/** A claim with the time that it has left, which is negative once it has expired. */
export type ClaimEntry = readonly [
  key: string,
  leftMs: number,
  holder: string,
  epoch: number,
  origin: string,
  sequence: number,
]

/** For each origin, the sequence number up to which a log has all its claims. */
export type VersionVector = readonly (readonly [origin: string, sequence: number])[]

export type LeaseEntry = readonly [name: string, ticket: number, token: number]

export type TokenEntry = readonly [name: string, token: number]

/** The leases of one process, and the time until they expire together. */
export type OwnerEntry = readonly [owner: string, leftMs: number, leases: readonly LeaseEntry[]]

/** All that an acceptor knows, except for the claims. */
export interface Snapshot {
  readonly owners: readonly OwnerEntry[]
  readonly highestToken: number
  /** For this long no lease may be granted. */
  readonly holdMs: number
  /** For this long `health()` says that claims may have been forgotten. */
  readonly incompleteMs: number
}

/** A decision of the leader goes from acceptor to acceptor, and from the last one to the client. */
export interface Chain {
  readonly epoch: number
  readonly client: string
  /** How many votes the client needs, from this chain and others. */
  readonly quorum: number
  /** Positions among the acceptors: those that have voted, and those that are still to. */
  readonly voters: readonly number[]
  readonly route: readonly number[]
}

/** Asks for a lease. A `stamp` is the holder's own time of sending, and comes back with the votes. */
interface Acquire {
  readonly name: string
  /** The client itself, unless it asks for a process of an older release. */
  readonly owner: string
  /** Identifies the request among those of its owner. */
  readonly ticket: number
  readonly stamp: number
  readonly leaseMs: number
  /** How long it has waited, which keeps its place with a new leader. Negative: it does not wait. */
  readonly waitedMs: number
  /** The lowest acceptable token. */
  readonly floor: number
  readonly isRetry: boolean
}

interface Grant extends Pick<Acquire, 'name' | 'owner' | 'ticket' | 'stamp' | 'leaseMs'> {
  readonly token: number
  readonly chain: Chain
}

interface Claim {
  readonly key: string
  readonly holder: string
  readonly ttlMs: number
  readonly ageMs: number
  readonly stamp: number
  readonly isRetry: boolean
}

interface State {
  readonly round: number
  readonly history: History
  /** The leader works as far as this process can tell, so there is no need for another. */
  readonly objects: boolean
  /** It stood still for so long that the others may have recovered without it. */
  readonly isDoubtful: boolean
  /** The cursor of a reader that has all its claims. */
  readonly end: number
  /** The acceptors whose goodbye it has heard, and unless they were cut off, has had confirmed. */
  readonly left: readonly string[]
  /** Those of them that left while no link reached them. Releases before 0.5 name none. */
  readonly cutOff?: readonly string[] | undefined
  /** Signs of an earlier epoch, while it knows none. Version 0.3 sends neither. */
  readonly failed?: readonly string[] | undefined
  readonly mayHaveMissedOthers?: boolean | undefined
  readonly sealed?: Sealed | undefined
}

/** What a process hands to the proposer for which it has stopped voting. */
export interface Sealed {
  /** The number of the epoch that the snapshot is of, and whether it is the leader's. */
  readonly installed: number
  readonly isLeader: boolean
  readonly snapshot: Snapshot
  readonly leaseMs: number
  readonly held: readonly LeaseEntry[]
  /** What it has seen granted, for the comparison after a split. Version 0.3 sends none. */
  readonly tokens?: readonly TokenEntry[]
}

export interface Bodies {
  // Between a client and the acceptors.
  acquire: Acquire
  grant: Grant
  refuse: Pick<Acquire, 'owner' | 'ticket'> & { readonly isFull: boolean }
  release: Pick<Acquire, 'name' | 'owner' | 'ticket'>
  /**
   * Asks an owner whether it still wants these leases. It answers with `release` or `held`. A token
   * above that of the work means that the other side of a split has granted the name since.
   */
  check: { readonly leases: readonly LeaseEntry[] }
  held: { readonly name: string; readonly ticket: number }
  renew: { readonly epoch: number; readonly stamp: number; readonly leaseMs: number }
  /** Version 0.3 does not say whether it is doubtful. */
  renewed: { readonly epoch: number; readonly stamp: number; readonly isDoubtful?: boolean }
  claim: Claim
  decision: {
    readonly caller: string
    readonly stamp: number
    readonly claim: ClaimEntry
    readonly chain: Chain
  }
  full: { readonly caller: string; readonly key: string }
  // Between the leader and the other acceptors.
  install: { readonly epoch: Epoch; readonly history: History; readonly snapshot: Snapshot }
  installed: { readonly epoch: number }
  forget: { readonly epoch: number; readonly leases: readonly LeaseEntry[] }
  expire: { readonly epoch: number; readonly stamp: number; readonly owners: readonly string[] }
  expired: {
    readonly epoch: number
    readonly stamp: number
    readonly owners: readonly OwnerEntry[]
  }
  // A change of epoch. Without a proposal, `collect` binds nobody.
  collect: {
    readonly round: number
    readonly isForced: boolean
    readonly history: History
    readonly proposal?: Epoch | undefined
  }
  state: State
  /** Tells a process that is behind. */
  news: { readonly history: History }
  // Copying claims.
  offer: { readonly end: number }
  pull: { readonly cursor: number; readonly known: VersionVector }
  page: {
    readonly after: number
    readonly cursor: number
    readonly claims: readonly ClaimEntry[]
    readonly isLast: boolean
    readonly known: VersionVector
    /** After a split, what was granted on the sender's side. Version 0.3 sends none. */
    readonly tokens?: readonly TokenEntry[]
  }
  copied: { readonly cursor: number }
}

export type Body<Type extends keyof Bodies> = Bodies[Type]
export type Message = {
  [Type in keyof Bodies]: { readonly type: Type } & Bodies[Type]
}[keyof Bodies]
