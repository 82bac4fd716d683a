import { listNames } from '../../node/health.ts'

/** The processes that store claims have no room for another, so retrying soon is pointless. */
export class ClaimsFullError extends Error {}

/**
 * A claim won the vote, but too few of the processes that still run hearsay 0.1 or 0.2 confirmed
 * it. Some of them may have recorded the claim anyway. So if a retry is refused, it is possible
 * that no call has won. Version 0.1 does not record a claim's holder, so it can refuse the caller's
 * own retry. Two unconfirmed calls can also block each other.
 */
export class UnconfirmedClaimError extends Error {}

/**
 * Too few of the voting processes are reachable to grant or refuse a request. `health()` checks for
 * this class, so that it does not blame the coordinator for the failure. That matters while a
 * deploy adds or removes a coordinator, because requests then use both the vote and the
 * coordinator.
 */
export class NoQuorumError extends Error {}

export function noQuorum(acceptors: readonly string[]): Error {
  const which = acceptors.length > 0 ? ` (${listNames(acceptors)})` : ''
  return new NoQuorumError(
    `No quorum of the oldest processes${which} answers; check that they run, and that their link port is open.`,
  )
}
