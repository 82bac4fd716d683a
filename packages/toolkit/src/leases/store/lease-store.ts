/** Asks for the exclusive right to a name. */
export interface LeaseRequest {
  /** Any text of up to 300 bytes. Claims and leases never use the same name. */
  readonly name: string
  /**
   * Identifies one call in one process. A retry after an unknown outcome has the same holder, but a
   * lease that such a retry gets is only released.
   */
  readonly holder: string
}

export interface ClaimRequest extends LeaseRequest {
  readonly ttlMs: number
  /**
   * How long ago the application called `claim`. An earlier claim that was live at that moment
   * refuses this one even if it has expired since, so a store keeps claims for `CLAIM_RETENTION_MS`.
   */
  readonly ageMs: number
}

/** How long a store remembers an expired claim. No request is older than this. */
export const CLAIM_RETENTION_MS = 100_000

/** The most leases that one call to a store names. */
export const MAX_NAMES = 5_000

/** A holder stops a tenth early, because its clock may run slower than the store's. */
export const SAFE_SHARE = 0.9

/** What a store gives the new holder of a lease. */
export interface Grant {
  /** The fencing token. It is larger than that of every earlier holder of the name. */
  readonly token: bigint
  /** The store's own identifier of the lease, for a function such as `fence`. */
  readonly resource?: string
}

export type HeldLease = LeaseRequest & Grant

/** What a holder gives back. `isLost`: it has lost the lease, and its work may still be running. */
export type ReleasedLease = HeldLease & { readonly isLost?: true }

/**
 * Decides who holds a name. Each call is one attempt: it resolves with a decision, or rejects if the
 * store could not decide, with a message that tells an operator why. Waiting, retrying and giving up
 * a lease in time are the caller's work. The signal aborts when the caller stops waiting.
 *
 * A call may take effect after its caller has given up, and after later calls. So a renewal or a
 * repeated claim must never move an expiry back.
 */
export interface LeaseStore {
  /** How long a lease lasts from its last renewal. Holders renew within a quarter of it. */
  readonly leaseMs: number
  /** Takes the name for `ttlMs`. True if this holder has it, also from an earlier attempt. */
  claim(request: ClaimRequest, signal: AbortSignal): Promise<boolean>
  /**
   * Gives a grant for each name that is free or already this holder's, and undefined for the others.
   * Each granted lease lasts `leaseMs` from now. The names of one call are distinct.
   */
  acquire(requests: readonly LeaseRequest[], signal: AbortSignal): Promise<(Grant | undefined)[]>
  /** Extends each lease to `leaseMs` from now. False for one that is no longer this holder's. */
  renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]>
  /** Frees the name at once, unless another holder has it by now. */
  release(lease: HeldLease, signal: AbortSignal): Promise<void>
  /** Like `release` for each lease, in one call. Without it, `release` is called for each. */
  releaseAll?: ((leases: readonly HeldLease[], signal: AbortSignal) => Promise<void>) | undefined
}

/** What the work under a lock or a singleton is given. */
export interface Lease extends Grant {
  readonly name: string
  /** Aborts when the lease is lost, before any other process can get it. */
  readonly signal: AbortSignal
}
