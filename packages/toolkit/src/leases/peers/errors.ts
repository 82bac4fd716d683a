import { listNames } from '../../node/health.ts'

/** The acceptors have no room for another claim, so asking again soon is pointless. */
export class ClaimsFullError extends Error {}

/**
 * The claim may be recorded at some acceptors. A later refusal then does not show that another call
 * has won: version 0.1 forgets who holds a claim, and two such calls can refuse each other.
 */
export class UnconfirmedClaimError extends Error {}

/** The peers cannot decide. While a deploy changes the store, that tells it from the coordinator's failure. */
export class NoQuorumError extends Error {}

export function noQuorum(acceptors: readonly string[]): Error {
  const which = acceptors.length > 0 ? ` (${listNames(acceptors)})` : ''
  return new NoQuorumError(
    `No quorum of the oldest processes${which} answers; check that they run, and that their link port is open.`,
  )
}
