/**
 * An object lives at the process that holds its lease. That process lists it in its member state,
 * with the name of a handler that belongs to this one instance.
 *
 * What must hold, and what would break it:
 * - No twin. Only the lease permits `open`, and it is released after `close`. The directory is a hint:
 *   a stale entry or a timeout costs a refused attempt.
 * - No answer from a former holder. The lease is checked against the clock before and after a method,
 *   because a process that was frozen runs its work before its timers.
 * - At most once. A call is sent again only if it was refused or never left.
 * - Order. An instance that has refused a call refuses all later ones, and the caller sends them
 *   again in their first order.
 * - No deadlock in closing. A running call of a concurrent object may wait, through other objects, for
 *   a call of this one. So an instance that closes lists a second handler when that seems to be so,
 *   and callers bring it the calls that objects have made. Only those overtake others.
 *   During `close`, the state may be saved already, so it takes only the calls that `close` has led to.
 * - No error in a deploy. A call that meets a closing connection may have run, so a process leaves
 *   only after its callers have confirmed that none is on its way.
 */

import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import type { OutgoingResponse } from '@hearsay/memberlist/links'
import { encodeOne } from '../codec/values.ts'
import { RESERVED } from '../common/checks.ts'
import type { ErrorCode } from '../common/errors.ts'
import { fields, flag, optional, text } from '../common/shapes.ts'

// The names of the requests, and the prefixes in the member state. They are part of the wire.
export const OPEN = 'hearsay:object-open'
export const LEAVING = 'hearsay:object-leaving'
/** Says that a call waits for an object that is closing. Releases up to 0.7 have no handler for it. */
export const WANTED = 'hearsay:object-wanted'
/** With a name, it stands among the handlers of each process that defines such objects. */
export const DEFINES = 'hearsay:objects:'
/** With a key, it is the entry of an object. The value is its handler, or `OPENING`. */
export const OBJECT = 'object:'
export const OPENING = ''
/** Ends the name of the handler that takes nested calls while an instance closes. */
export const FINISHING = ':finishing'

export const objectLimits = {
  objects: 10_000,
  /** The calls of one process to one object. They must leave room on the link for other requests. */
  calls: 10_000,
  /** The objects that one process is waiting to find or have opened. */
  searches: 10_000,
  /** The calls that wait for their turn at one object. */
  queued: 10_000,
} as const

export interface OpenRequest {
  readonly name: string
  readonly id: string
  /** Another process could open it instead. */
  readonly mayDecline?: boolean
}

export const isOpenRequest = fields<OpenRequest>({
  name: text,
  id: text,
  mayDecline: optional(flag),
})

/** If `open` throws, the request fails instead. */
export type OpenResult =
  | { readonly outcome: 'open' | 'taken' | 'full' }
  /** This process cannot open it now, but another one may. */
  | { readonly outcome: 'unable'; readonly problem: string }
  /** `open` has failed here of late, for this object or for `failures` others in a row. */
  | { readonly outcome: 'declined'; readonly failures: number }

/**
 * A method, its arguments, and the positions of those that are undefined, which JSON lacks. An empty
 * call only confirms that the instance is open.
 */
export type CallRequest = readonly [
  method?: string,
  given?: unknown[],
  omitted?: number[],
  origin?: Origin,
]

/** The object whose `close` has led to a call, and the handler that takes calls back until that ends. */
export type Origin = readonly [key: string, member: string, handler: string]

/** An error of a call that comes from hearsay, and not from the method. */
export interface CallFailure {
  readonly code: ErrorCode
  readonly reason: string
  readonly mayHaveRun: boolean
}

/** The same as from a process where the instance is gone: nothing ran, and the caller looks again. */
export const REFUSED: OutgoingResponse = { outcome: 'no-handler', form: 0, data: new Uint8Array(0) }

export function failure(code: ErrorCode, reason: string, mayHaveRun: boolean): OutgoingResponse {
  return { outcome: 'threw', ...encodeOne({ code, reason, mayHaveRun } satisfies CallFailure) }
}

const LEASE_NAME_BYTES = 300

export function leaseNameOf(key: string): string {
  const name = RESERVED + OBJECT + key
  if (Buffer.byteLength(name) <= LEASE_NAME_BYTES) return name
  return `${RESERVED}${OBJECT}#${createHash('sha256').update(key, 'utf16le').digest('base64url')}`
}
