/** A request for the exclusive right to a name. */
export interface LeaseRequest {
  /** Any string of up to 300 bytes. Claims and leases never use the same name. */
  readonly name: string
  /**
   * Identifies one call in one process. If the outcome of a request is unknown, the retry uses the
   * same holder.
   *
   * An unanswered `acquire` may have won the lease. The caller repeats it only to get the token
   * that `release` needs, and never runs work under that grant.
   */
  readonly holder: string
}

export interface ClaimRequest extends LeaseRequest {
  readonly ttlMs: number
  /**
   * How long ago the application called `claim`. If an earlier claim was still valid at that
   * moment, the store refuses this one, even if the earlier claim has expired since. That is why a
   * store keeps expired claims for `CLAIM_RETENTION_MS`.
   */
  readonly ageMs: number
}

export const DEFAULT_LEASE_MS = 8_000

/** How long a store remembers an expired claim. No request has a greater `ageMs`. */
export const CLAIM_RETENTION_MS = 100_000

/**
 * The maximum number of locks in a process, and separately of its singletons. It also limits how
 * many leases one call to a store acquires or releases, except for the last release as a process
 * exits. A renewal can name more leases, because it covers all locks, singletons and objects of the
 * process.
 */
export const MAX_NAMES = 5_000

/**
 * The fraction of a lease's duration for which the holder relies on it. The holder stops a tenth
 * early, because its clock may run slower than the store's.
 */
export const SAFE_SHARE = 0.9

/** The data that a store returns to the new holder of a lease. */
export interface Grant {
  /**
   * The fencing token. A database must make it larger than that of every earlier holder of the name
   * in that database.
   */
  readonly token: bigint
  /**
   * The store's own identifier of the lease. A database's `fence` function uses it to look up the
   * lease, in order to refuse the writes of a former holder.
   */
  readonly resource?: string
}

export type HeldLease = LeaseRequest & Grant

/**
 * A lease that its holder releases. `isLost` is set if the holder had already lost the lease, in
 * which case its work may still be running.
 */
export type ReleasedLease = HeldLease & { readonly isLost?: true }

/**
 * Decides which holder has a name. Each call is one attempt: it resolves with a decision, or
 * rejects if the store could not decide, with a message that tells an operator why. The caller is
 * responsible for waiting, retrying and giving up a lease in time. The signal aborts when the
 * caller stops waiting.
 *
 * A call may take effect after its caller has given up, and even after later calls. So a renewal or
 * a repeated claim must never move an expiry to an earlier time.
 */
export interface LeaseStore {
  /** How long a lease lasts after its last renewal. Holders renew within a quarter of this time. */
  readonly leaseMs: number
  /**
   * Claims the name for `ttlMs`. Resolves with true if this holder has the claim, also if an
   * earlier attempt won it.
   */
  claim(request: ClaimRequest, signal: AbortSignal): Promise<boolean>
  /**
   * Returns a grant for each name that is free or already belongs to this holder, and undefined for
   * every other name. Each granted lease lasts `leaseMs` from now. The names in one call are
   * distinct.
   */
  acquire(requests: readonly LeaseRequest[], signal: AbortSignal): Promise<(Grant | undefined)[]>
  /**
   * Extends each lease to `leaseMs` from now. The result is false for a lease that no longer
   * belongs to its holder.
   */
  renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]>
  /** Frees the name at once, unless another holder has it by now. */
  release(lease: HeldLease, signal: AbortSignal): Promise<void>
  /**
   * Releases several leases in one call. If a store lacks this method, `release` is called for each
   * lease.
   */
  releaseAll?: ((leases: readonly HeldLease[], signal: AbortSignal) => Promise<void>) | undefined
}

/** The lease that is passed to the work of a lock or a singleton, or to an object's `open`. */
export interface Lease extends Grant {
  readonly name: string
  /**
   * Aborts when the lease is lost. A singleton's signal also aborts when the singleton is stopped.
   * An object's signal also aborts just before its lease is released.
   *
   * The signal normally aborts before another process can get the lease, but that is not
   * guaranteed. A process that is paused, or whose event loop is blocked, learns of the loss only
   * when it resumes. And a coordinator that loses writes, or whose clock jumps forward, can grant
   * the lease again early. Use `fence` or `token` to refuse the writes of a former holder.
   */
  readonly signal: AbortSignal
}
