import { CLAIM_RETENTION_MS } from '../lease-store.ts'
import { ClaimLog } from './claim-log.ts'
import {
  type ClaimEntry,
  LEASE_MS,
  RESERVATION_MS,
  type ReservationEntry,
  type Reserve,
  type Vote,
} from './protocol.ts'

/** The number of claims that an acceptor remembers, recently expired ones included. */
export const MAX_CLAIMS = 2_000_000
/** A copy of a claim seems to end later by its travel time, and that must not count as news. */
const TRAVEL_MS = 100
const PAGES_PER_SWEEP = 10

interface Reservation {
  readonly id: string
  readonly instance: string
  readonly until: number
  /** The acceptor from which it was copied, unless the holder has asked us itself. */
  readonly source: string | undefined
}

/** What one acceptor has promised. It does no I/O, and each call is given the monotonic time. */
export class Acceptor {
  readonly claims = new ClaimLog()
  highestToken = 0
  /** Bound: the leases that are held, and the claims that are being decided. */
  private readonly reservations = new Map<string, Reservation>()
  private readonly maxClaims: number

  constructor(maxClaims = MAX_CLAIMS) {
    this.maxClaims = maxClaims
  }

  get isEmpty(): boolean {
    return this.claims.size + this.reservations.size === 0
  }

  reserve(now: number, { key, id, agoMs, token, instance = '' }: Reserve): Vote {
    const claim = this.claims.get(key)
    if (claim !== undefined && claim.holder !== id && claim.until > now - agoMs) {
      return { type: 'taken', leftMs: claim.until - now }
    }
    const holder = this.holderOf(now, key) ?? id
    if (holder !== id) return { type: 'lent-to', id: holder }
    const isLease = token !== undefined
    if (!isLease && claim === undefined && this.claims.size >= this.maxClaims)
      return { type: 'full' }
    const until = now + (isLease ? LEASE_MS : RESERVATION_MS)
    this.reservations.set(key, { id, instance, until, source: undefined })
    const vote = { type: 'lent', token: this.highestToken } as const
    this.highestToken = Math.max(this.highestToken, token ?? 0)
    return vote
  }

  release(key: string, id: string): void {
    if (this.reservations.get(key)?.id === id) this.reservations.delete(key)
  }

  releaseAllOf(instance: string): void {
    for (const [key, each] of this.reservations) {
      if (each.instance === instance) this.reservations.delete(key)
    }
  }

  /** Turns a reservation into a claim. Returns false if the holder has none here any more. */
  commit(now: number, entry: ClaimEntry): boolean {
    const [key, leftMs, holder] = entry
    if (holder === undefined) {
      // Version 0.1 has decided already when it says this, and names no holder.
      if (this.reservations.get(key)?.instance === '') this.reservations.delete(key)
      this.merge(now, entry)
      return true
    }
    if (this.holderOf(now, key) !== holder) return false
    this.reservations.delete(key)
    this.claims.put(now, key, holder, now + leftMs)
    return true
  }

  /**
   * Takes over a claim from another acceptor. It may be one that never reached a quorum, so it does
   * not replace the holder of a claim that it overlaps: its caller would then win on a retry.
   */
  merge(now: number, [key, leftMs, holder = '']: ClaimEntry): void {
    const known = this.claims.get(key)
    const until = now + leftMs
    if (leftMs <= -CLAIM_RETENTION_MS || (holder !== '' && known?.holder === holder)) return
    const isSuccessor = known === undefined || (known.until <= now && leftMs > 0)
    if (isSuccessor) this.claims.put(now, key, holder, until)
    else if (until > known.until + TRAVEL_MS) this.claims.put(now, key, known.holder, until)
  }

  holderOf(now: number, key: string): string | undefined {
    const reservation = this.reservations.get(key)
    return reservation !== undefined && reservation.until > now ? reservation.id : undefined
  }

  /** Lists the live reservations, chosen by where they were copied from. */
  list(now: number, isWanted: (source: string | undefined) => boolean): ReservationEntry[] {
    const entries: ReservationEntry[] = []
    for (const [key, { id, instance, until, source }] of this.reservations) {
      if (until > now && isWanted(source)) entries.push([key, until - now, id, instance])
    }
    return entries
  }

  /** Takes over a reservation from another acceptor, which may have seen a later renewal. */
  copy(now: number, source: string, [key, leftMs, id, instance]: ReservationEntry): void {
    const until = now + Math.min(leftMs, LEASE_MS)
    const known = this.reservations.get(key)
    if (known === undefined || known.until <= now) {
      this.reservations.set(key, { id, instance, until, source })
    } else if (known.id === id && until > known.until)
      this.reservations.set(key, { ...known, until })
  }

  /** The holder did not know of our copy, so its release reached only the source. */
  dropCopy(source: string, [key, , id]: ReservationEntry): void {
    if (this.reservations.get(key)?.source === source) this.release(key, id)
  }

  sweep(now: number): void {
    this.claims.sweep(now, PAGES_PER_SWEEP)
    for (const [key, { until }] of this.reservations)
      if (until <= now) this.reservations.delete(key)
  }
}
