// The messages between a caller and the acceptors, and among acceptors. The request `hearsay:claim`
// and its required fields are those of version 0.1, which ignores the optional ones.

export const VOTE = 'hearsay:claim'
export const PULL = 'hearsay:claim-pull'
/** The entry of the member state that says which store a process uses. Version 0.1 has none. */
export const STORE = 'lease-store'

/** How long a caller that dies in the middle of a claim holds up the others. */
export const RESERVATION_MS = 3_000
export const LEASE_MS = 6_000

/** Reserves a name: for a moment before a claim is committed, or as a lease. */
export interface Reserve {
  readonly key: string
  /** The holder. */
  readonly id: string
  /** A claim that was live this long ago refuses the request. */
  readonly agoMs: number
  /** The acceptors as the caller sees them. */
  readonly view?: string
  /** The caller's instance id, which frees its reservations when it leaves. */
  readonly instance?: string | undefined
  /** The fencing token. With one, the reservation is a lease. */
  readonly token?: number | undefined
}

/** A claim with the time that it has left, which is negative once it has expired. */
export type ClaimEntry = readonly [key: string, leftMs: number, holder?: string]

export type VoteRequest =
  | { readonly lend: Reserve }
  | { readonly back: { readonly key: string; readonly id: string } }
  | { readonly taken: readonly ClaimEntry[]; readonly told: readonly string[] }

export type Vote =
  | {
      readonly type: 'lent'
      /** The highest token that the acceptor had seen before. */
      readonly token?: number
      /** The vote does not count, because the acceptor sees other acceptors or is catching up. */
      readonly abstains?: boolean
    }
  | { readonly type: 'lent-to'; readonly id: string }
  | { readonly type: 'taken'; readonly leftMs: number }
  | { readonly type: 'full' }

export type ReservationEntry = readonly [key: string, leftMs: number, id: string, instance: string]

export interface PullRequest {
  /** The position in the log of the instance that last answered. */
  readonly cursor: number
  readonly instance: string
  readonly wantsReservations: boolean
  /** The reservations that were copied from this source, and that their holder has not renewed. */
  readonly copies: readonly ReservationEntry[]
}

export interface PullResponse {
  readonly instance: string
  readonly claims: readonly ClaimEntry[]
  readonly cursor: number
  readonly isLast: boolean
  readonly view: string
  readonly token: number
  /** These two are empty except in the last page. */
  readonly reservations: readonly ReservationEntry[]
  readonly released: readonly ReservationEntry[]
}

type Fields = Readonly<Record<string, unknown>>

const fieldsOf = (value: unknown): Fields => (value ?? {}) as Fields
const areTexts = (...values: unknown[]): boolean => values.every((each) => typeof each === 'string')
const areNumbers = (...values: unknown[]): boolean => values.every(Number.isFinite)
const isEntry = (entry: unknown): boolean =>
  Array.isArray(entry) && Number.isFinite(entry[1]) && areTexts(entry[0], entry[2] ?? '')
const areEntries = (list: unknown): boolean => Array.isArray(list) && list.every(isEntry)

export function isVoteRequest(value: unknown): value is VoteRequest {
  const { lend, back, taken } = fieldsOf(value)
  if (lend === undefined && back === undefined) return areEntries(taken)
  const { key, id, agoMs, token = 0 } = fieldsOf(lend === undefined ? back : lend)
  return (
    areTexts(key, id) && (lend === undefined || (areNumbers(agoMs) && Number.isSafeInteger(token)))
  )
}

export function isPullRequest(value: unknown): value is PullRequest {
  const { cursor, copies } = fieldsOf(value)
  return areNumbers(cursor) && areEntries(copies)
}

export function isPullResponse(value: unknown): value is PullResponse {
  const { instance, cursor, token, claims, reservations, released } = fieldsOf(value)
  const hasLists = [claims, reservations, released].every(areEntries)
  return hasLists && areTexts(instance) && areNumbers(cursor) && Number.isSafeInteger(token)
}
