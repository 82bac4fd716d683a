/**
 * The protocol for live objects. An object lives in the process that holds its lease. That process
 * lists the object in its member state, with the name of a request handler that belongs to this one
 * instance. Callers find the handler there, and send their calls to it. A "nested" call is one that
 * an object makes.
 *
 * The guarantees, and how they are kept:
 * - There is never a second instance. Only the lease permits `open`, and it is released after
 *   `close`. The directory is only a hint: a stale entry or a timeout just causes a refused
 *   attempt.
 * - A former lease holder never answers. The lease is checked against the clock before and after
 *   each method, because a process that was frozen runs its pending work before its timers.
 * - A call runs at most once. It is only sent again if it was refused, or never left the caller.
 * - Calls stay in order. An instance that has refused a call refuses all later calls, and the
 *   caller resends them in their original order.
 * - Closing cannot deadlock. A running call of a concurrent object may be waiting, through other
 *   objects, for another call to the same object. When that seems to be the case, a closing
 *   instance lists a second handler, to which callers send nested calls. Only those calls overtake
 *   others. While `close` runs, the state may already be saved, so the instance only accepts calls
 *   that result from that `close`.
 * - A deploy causes no errors. A call that meets a closing connection may or may not have run, so a
 *   leaving process first waits for its callers to confirm that no call is in flight. That wait
 *   has a timeout, in case a caller does not answer.
 */

import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import type { OutgoingResponse } from '@hearsay/memberlist/links'
import { encodeOne } from '../codec/values.ts'
import { RESERVED } from '../common/checks.ts'
import type { ErrorCode } from '../common/errors.ts'
import { fields, flag, optional, text } from '../common/shapes.ts'

// The names of the requests and the prefixes of the member state entries. They are part of the wire
// format.
export const OPEN = 'hearsay:object-open'
export const LEAVING = 'hearsay:object-leaving'
/**
 * The request that asks a leaving process to close one object before the others, because a call is
 * waiting for it.
 */
export const WANTED = 'hearsay:object-wanted'
/**
 * Each process that defines an object type announces a handler with this prefix, followed by the
 * type's name.
 */
export const DEFINES = 'hearsay:objects:'
/**
 * A process lists each of its objects in its member state, under this prefix plus the object's key.
 * The value is the name of the object's handler, or `OPENING`.
 */
export const OBJECT = 'object:'
export const OPENING = ''
/**
 * The suffix of a second handler name, under which a closing instance still accepts the calls that
 * objects make.
 */
export const FINISHING = ':finishing'

export const objectLimits = {
  objects: 10_000,
  /**
   * The maximum number of pending calls from one process to one object. The limit leaves room on
   * the link for other requests.
   */
  calls: 10_000,
  /** The maximum number of objects that one process can be locating or waiting to have opened. */
  searches: 10_000,
  /** The maximum number of calls that wait for their turn at one object. */
  queued: 10_000,
} as const

export interface OpenRequest {
  readonly name: string
  readonly id: string
  /** True if the receiver may decline, because another process could open the object instead. */
  readonly mayDecline?: boolean
}

export const isOpenRequest = fields<OpenRequest>({
  name: text,
  id: text,
  mayDecline: optional(flag),
})

/** The reply to a request to open an object. If `open` throws, the request fails instead. */
export type OpenResult =
  | { readonly outcome: 'open' | 'taken' | 'full' }
  /** This process cannot open the object now, but another process may be able to. */
  | { readonly outcome: 'unable'; readonly problem: string }
  /**
   * `open` has recently failed in this process, either for this object or for several objects of
   * its type. `failures` is the number of consecutive failures for the type.
   */
  | { readonly outcome: 'declined'; readonly failures: number }

/**
 * A call to an object: the method, its arguments, the positions of undefined arguments (which JSON
 * cannot represent), and the closing object that caused the call, if any. An empty call only
 * confirms that the instance is open.
 */
export type CallRequest = readonly [
  method?: string,
  given?: unknown[],
  omitted?: number[],
  origin?: Origin,
]

/**
 * Tells other objects how to reach a concurrent object while its `close` runs. Suppose that A's
 * `close` calls B, and B calls A back. Each call in that chain carries A's key, A's process, and a
 * handler at which A accepts calls until its `close` ends.
 */
export type Origin = readonly [key: string, member: string, handler: string]

/** A call's error that comes from hearsay, and not from the object's method. */
export interface CallFailure {
  readonly code: ErrorCode
  readonly reason: string
  readonly mayHaveRun: boolean
}

/**
 * The reply that refuses a call. A process that no longer has the instance sends the same reply. In
 * both cases nothing ran, and the caller looks for the object again.
 */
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
