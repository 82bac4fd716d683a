import { Buffer } from 'node:buffer'
import type { LeaseEntry, OwnerEntry, Snapshot } from './messages.ts'

/**
 * How long the table keeps a holder's `Session` (the record of its leases and their common expiry)
 * after it has expired, if it has no leases left.
 */
const RETENTION_MS = 60_000
/** The size of a lease in a snapshot, not counting its name. */
const ENTRY_BYTES = 40
/** The heap memory that a lease uses in addition to its size in a snapshot. */
export const LEASE_BYTES = 180

/** The leases of one owner. They expire together, so one small message renews them all. */
export interface Session {
  readonly owner: string
  until: number
  readonly leases: Set<LeaseRecord>
}

export interface LeaseRecord {
  readonly name: string
  readonly session: Session
  readonly ticket: number
  readonly token: number
  readonly bytes: number
}

export function leaseEntryOf({ name, ticket, token }: LeaseRecord): LeaseEntry {
  return [name, ticket, token]
}

/** The leases that one acceptor knows, by name and grouped by owner. */
export class LeaseTable {
  readonly sessions = new Map<string, Session>()
  highestToken = 0
  holdUntil = Number.NEGATIVE_INFINITY
  incompleteUntil = Number.NEGATIVE_INFINITY
  /** The approximate size of a snapshot of this table. */
  bytes = 0
  private readonly leases = new Map<string, LeaseRecord>()

  get heapBytes(): number {
    return this.bytes + LEASE_BYTES * (this.leases.size + this.sessions.size)
  }

  get(name: string): LeaseRecord | undefined {
    return this.leases.get(name)
  }

  /**
   * Moves the expiry of all leases of one holder to `until`, unless it is already later. Returns
   * the holder's session, which is created if needed.
   */
  extend(owner: string, until: number): Session {
    let session = this.sessions.get(owner)
    if (session === undefined) {
      session = { owner, until, leases: new Set() }
      this.sessions.set(owner, session)
    } else if (until > session.until) session.until = until
    return session
  }

  /** The time until the owner's leases expire at this acceptor. Negative if they have expired. */
  leftMs(now: number, owner: string): number {
    return (this.sessions.get(owner)?.until ?? now - RETENTION_MS) - now
  }

  /**
   * Stores a lease, unless the table has one for that name with the same or a higher token. The
   * higher token belongs to the later grant.
   */
  put(session: Session, [name, ticket, token]: LeaseEntry): void {
    const known = this.leases.get(name)
    if (known !== undefined && known.token >= token) return
    if (known !== undefined) this.delete(known)
    const bytes = known?.bytes ?? ENTRY_BYTES + Buffer.byteLength(JSON.stringify(name))
    const lease = { name, session, ticket, token, bytes }
    this.leases.set(name, lease)
    session.leases.add(lease)
    this.bytes += bytes
    this.highestToken = Math.max(this.highestToken, token)
  }

  delete(lease: LeaseRecord): void {
    this.leases.delete(lease.name)
    lease.session.leases.delete(lease)
    this.bytes -= lease.bytes
  }

  snapshot(now: number): Snapshot {
    const owners = Array.from(
      this.sessions.values(),
      ({ owner, until, leases }): OwnerEntry => [
        owner,
        Math.ceil(until - now),
        Array.from(leases, leaseEntryOf),
      ],
    )
    const holdMs = Math.max(0, this.holdUntil - now)
    const incompleteMs = Math.max(0, this.incompleteUntil - now)
    return { owners, highestToken: this.highestToken, holdMs, incompleteMs }
  }

  /**
   * Merges an acceptor's snapshot into this table.
   * @param withLeases if false, the snapshot's list of leases is ignored. Its times and its highest
   * token are still merged.
   */
  merge(now: number, snapshot: Snapshot, withLeases: boolean): void {
    for (const [owner, leftMs, leases] of snapshot.owners) {
      const session = this.extend(owner, now + leftMs)
      if (withLeases) for (const entry of leases) this.put(session, entry)
    }
    this.highestToken = Math.max(this.highestToken, snapshot.highestToken)
    this.holdUntil = Math.max(this.holdUntil, now + snapshot.holdMs)
    this.incompleteUntil = Math.max(this.incompleteUntil, now + snapshot.incompleteMs)
  }

  sweep(now: number): void {
    for (const { owner, until, leases } of this.sessions.values()) {
      if (leases.size === 0 && until + RETENTION_MS <= now) this.sessions.delete(owner)
    }
  }
}
