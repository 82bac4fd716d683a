import type { BindOptions, Optional, Settings } from '@hearsay/memberlist'
import type { AddressedTail, Handshakes } from '@hearsay/memberlist/links'

// The messages between the application's thread and the member. The member may run on a thread of
// its own, so they are plain data.

/** After this time without a sign of life from the application's thread, the others take over. */
export const STUCK_MS = 2_000
/** How long addresses get to answer a leaving process. One at which nobody listens refuses at once. */
export const SEARCH_MS = 600
/** How often the application's thread says that it runs. */
export const HERE_MS = 500

/** The store on which a member relies for its leases. Gossip carries it, so it is part of the wire. */
export const StoreUse = {
  /** A release before 0.5, which says it only in its member state. */
  unknown: 0,
  /** Nobody has to wait for it: it decides nothing, or the peers know all that it holds. */
  harmless: 1,
  peers: 2,
  /** The same, and it has had claims of theirs. Newcomers without a link to it cannot know those. */
  peersWithClaims: 3,
  /** From here on, a value n means a coordinator alone, whose leases last 2ⁿ⁻¹ s at most. */
  coordinator: 4,
  highest: 15,
} as const

export function announcesPeers(storeUse: number | undefined): boolean {
  return storeUse === StoreUse.peers || storeUse === StoreUse.peersWithClaims
}

/** What a member announces that relies on a coordinator alone, with leases of this length. */
export function coordinatorUse(leaseMs: number): number {
  const use = Math.ceil(Math.log2(leaseMs / 1_000)) + 1
  return Math.min(Math.max(use, StoreUse.coordinator), StoreUse.highest)
}

/** The longest lease of a member that announces a coordinator alone. */
export function announcedLeaseMs(storeUse: number): number {
  return 2 ** (storeUse - 1) * 1_000
}

export type StoreAnnouncement = Partial<Pick<PlainMember, 'storeUse' | 'storeTag'>>

/** Memory that both threads share, for what the application's thread cannot wait for a message about. */
export interface SharedCounters {
  readonly hasLeft: Int32Array
  /** How many messages of the type `notice` were posted. */
  readonly notices: Int32Array
}

export interface OpenRequest {
  /** Undefined: host name and port. */
  readonly name: string | undefined
  /** Tried one after the other, because a machine may have no IPv6. */
  readonly hosts: readonly string[]
  /** Undefined: the next free one from 7946. */
  readonly port: number | undefined
  /** Ports that are not taken without being asked for. */
  readonly otherThan: readonly number[]
  /** Each process enters its current address in a registry: the temporary folder or a coordinator. */
  readonly hasRegistry?: boolean
  readonly advertise: BindOptions | undefined
  readonly label: string
  readonly keys: readonly Uint8Array[]
  readonly meta: Uint8Array
  readonly settings: Optional<Settings>
}

/** A member as the application sees it. */
export interface PlainMember {
  readonly name: string
  readonly host: string
  readonly port: number
  readonly meta: Uint8Array
  /** The port for links. 0 if it has none. */
  readonly linkPort: number
  readonly handshakes: Handshakes | undefined
  /** It keeps the replicated maps. */
  readonly keepsMaps: boolean
  /** Its application's thread does not answer. */
  readonly isStuck: boolean
  /** See `StoreUse`. */
  readonly storeUse: number
  /** A hash of the id of its coordinator's store. */
  readonly storeTag: number | undefined
}

/** What happened at one address. A DNS name has one outcome for each of its addresses. */
export interface AddressOutcome {
  readonly address: string
  /** `refused`: no process of this cluster is there. `failed`: one may be, and was not reached. */
  readonly result: 'self' | 'joined' | 'refused' | 'failed' | 'unresolved'
  readonly problem?: string | undefined
  /** For `failed`: a member there answers on UDP. */
  readonly isRunning?: boolean | undefined
}

export interface JoinReport {
  readonly outcomes: readonly AddressOutcome[]
  /** The error message, if another process has our name. */
  readonly nameTaken?: string | undefined
  /** The address of the other process that has our name, for as long as that process runs. */
  readonly nameHolder?: string | undefined
  /** Set while others cannot reach the address that this process advertises. */
  readonly addressProblem?: string | undefined
}

/** Which process leaves, and the members that should hear so. */
export interface Bye {
  /** Default: this member. */
  readonly name?: string
  readonly instanceId: string
  readonly to: readonly string[]
  /** It exits with unfinished work under a lease, so the others have to wait until it has ended. */
  readonly isExiting?: boolean
}

/** One process, told apart from earlier and later ones of its name. */
export interface Instance {
  readonly name: string
  readonly instanceId: string
}

export interface Leave {
  readonly type: 'leave'
  readonly bye: Bye
  readonly tails?: readonly AddressedTail[]
}

export type ToMember =
  /** A member that the caller runs needs no request. */
  | { readonly type: 'open'; readonly request: OpenRequest | undefined }
  | { readonly type: 'take-links'; readonly port: number }
  | { readonly type: 'use-store'; readonly store: StoreAnnouncement }
  | { readonly type: 'join'; readonly id: number; readonly addresses: readonly string[] | 'search' }
  | Leave
  /** The time to leave is over, and the thread is about to be ended. It is answered by `left`. */
  | { readonly type: 'give-up' }
  | { readonly type: 'pass-on'; readonly bye: Bye }
  /** Asks for `port-closed`, if the member's gossip port refuses a connection within the time. */
  | ({ readonly type: 'watch-port'; readonly forMs: number } & Instance)
  /** Asks for `port-answers`, if the member answers a ping by TCP within the time. */
  | ({ readonly type: 'ping-port'; readonly forMs: number } & Instance)
  | { readonly type: 'notify'; readonly name: string; readonly id: string }
  /** The application's thread runs. */
  | { readonly type: 'here' }

export type FromMember =
  | { readonly type: 'opened'; readonly self: PlainMember; readonly boundPort: number }
  | { readonly type: 'not-opened'; readonly reason: string }
  /** One more, or one that changed. */
  | { readonly type: 'present'; readonly member: PlainMember }
  | {
      readonly type: 'absent'
      readonly name: string
      readonly how: 'left' | 'failed'
      /** The verdict may be false. Either `present` or `stays-failed` follows. */
      readonly isProvisional?: boolean
    }
  | { readonly type: 'stays-failed'; readonly name: string }
  | { readonly type: 'suspicion'; readonly name: string; readonly isSuspected: boolean }
  /** An attempt to join is over. If it reached anybody, the members are already known. */
  | {
      readonly type: 'joined'
      readonly id: number
      readonly report: JoinReport
    }
  | { readonly type: 'warning'; readonly text: string }
  /** A process there talks to us and belongs to another application. */
  | { readonly type: 'other-app'; readonly host: string | undefined }
  /** That member has released a lease without waiting for this process to confirm its writes. */
  | { readonly type: 'notice'; readonly from: string }
  /** The member's thread of another process has acknowledged our notice. */
  | { readonly type: 'noted'; readonly id: string }
  /** That process has said itself that it leaves. */
  | {
      readonly type: 'bye'
      readonly from: string
      readonly instanceId: string
      readonly isExiting: boolean
    }
  | ({ readonly type: 'port-closed' | 'port-answers' } & Instance)
  | { readonly type: 'left' }
