import { listNames } from '../../node/health.ts'

/** The acceptors have no memory for another claim, so retrying soon is pointless. */
export class ClaimsFullError extends Error {}

/**
 * The newer processes granted a claim, but no quorum of the processes of versions 0.1 and 0.2
 * confirmed it. Some of those may still have recorded the claim. If a retry is then refused, that
 * does not prove that another call has won: version 0.1 does not record who holds a claim, and two
 * unconfirmed calls can refuse each other.
 */
export class UnconfirmedClaimError extends Error {}

/**
 * Too few of the voting processes can be reached to grant or refuse a request. While a deploy adds
 * or removes a coordinator, a request can fail at the peers or at the coordinator. This class lets
 * `health()` tell the two failures apart.
 */
export class NoQuorumError extends Error {}

export function noQuorum(acceptors: readonly string[]): Error {
  const which = acceptors.length > 0 ? ` (${listNames(acceptors)})` : ''
  return new NoQuorumError(
    `No quorum of the oldest processes${which} answers; check that they run, and that their link port is open.`,
  )
}
