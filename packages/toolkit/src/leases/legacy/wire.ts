// The wire format of the claim and lease requests of versions 0.1 and 0.2.
import {
  either,
  fields,
  flag,
  integer,
  list,
  number,
  optional,
  text,
  tuple,
} from '../../common/shapes.ts'

export const VOTE = 'hearsay:claim'
export const PULL = 'hearsay:claim-pull'

/**
 * How long a process of version 0.1 or 0.2 keeps a key reserved while a claim is being decided.
 * Version 0.1 keeps reservations for leases just as long.
 */
export const RESERVATION_MS = 3_000

/**
 * A request to reserve a key. With a token, it asks for a lease. Without a token, it reserves the
 * key for `RESERVATION_MS`, usually while a claim is being decided. Version 0.1 sends no token even
 * for a lease.
 */
export interface Reserve {
  readonly key: string
  readonly id: string
  readonly agoMs: number
  /** Version 0.1 sends none of the following three fields. */
  readonly view?: string
  readonly instance?: string
  readonly token?: number
}
export type Claim = readonly [key: string, leftMs: number, holder?: string | undefined]
export type Reservation = readonly [key: string, leftMs: number, id: string, instance: string]
export type VoteRequest =
  | { readonly lend: Reserve }
  | { readonly back: { readonly key: string; readonly id: string } }
  | { readonly taken: readonly Claim[]; readonly told?: readonly string[] }
export interface Vote {
  readonly type: 'lent' | 'lent-to' | 'taken' | 'full'
  /** The highest token that the acceptor had seen before this request. */
  readonly token?: number
  readonly abstains?: boolean
  readonly id?: string
  readonly leftMs?: number
}
export interface Pull {
  readonly cursor: number
  readonly instance: string
  readonly wantsReservations: boolean
  readonly copies: readonly Reservation[]
}
export interface Page extends Pick<Pull, 'cursor' | 'instance'> {
  readonly claims: readonly Claim[]
  readonly isLast: boolean
  readonly token: number
}

const claims = list<Claim>(tuple(text, number, optional(text)))
const isReserve = fields<Reserve>({
  key: text,
  id: text,
  agoMs: number,
  view: optional(text),
  instance: optional(text),
  token: optional(integer),
})
export const isReserveRequest = fields({ lend: isReserve })
export const isBack = fields({ back: fields({ key: text, id: text }) })
export const isVoteRequest = either(isReserveRequest, isBack, fields({ taken: claims }))
export const isPull = fields<Pull>({
  cursor: number,
  instance: text,
  wantsReservations: flag,
  copies: list(tuple(text, number, text, text)),
})
export const isPage = fields<Page>({
  cursor: number,
  instance: text,
  token: integer,
  claims,
  isLast: flag,
})
