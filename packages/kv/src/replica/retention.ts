import { type KvSettings, minTombstoneLifeMs } from '../settings.ts'
import { Deadlines } from './deadlines.ts'
import type { Write } from './write.ts'

/**
 * A full store evicts the tombstones of expired keys, and other members need to know how far it
 * got. That time is the expiry horizon. The store publishes it by deleting this key, with the
 * horizon as the timestamp.
 *
 * The result is an ordinary tombstone, which lasts as long as the evicted tombstones would have.
 */
export const HORIZON_KEY = '\0hearsay:expiry-horizon'

/**
 * The expiry horizon is the time up to which expired keys have been evicted. It advances in steps
 * of this size, so that it is seldom written.
 */
const HORIZON_STEP_MS = 1_000

/** Decides when values expire, and how long deleted and expired keys are remembered. */
export class Retention {
  /**
   * The expiry horizon. The tombstones of keys that expired up to this time are evicted to make
   * room. It is 0 if none have been evicted.
   */
  horizon = 0
  /**
   * Tombstones from this time or earlier are evicted. The time advances when the replica needs
   * room.
   */
  private forgottenUntil = 0
  private readonly settings: KvSettings
  /**
   * The entries that are never evicted before their deadline: values with an expiry time, and the
   * special tombstone that records how far expired keys have been evicted (`HORIZON_KEY`).
   */
  private readonly fixed = new Deadlines()
  private readonly deleted = new Deadlines()
  private readonly expired = new Deadlines()

  constructor(settings: KvSettings) {
    this.settings = settings
  }

  get expiredCount(): number {
    return this.expired.size
  }

  get nextDeadline(): number {
    if (this.dispensable() !== undefined) return 0
    return Math.min(this.fixed.next, this.forgetAt(this.deleted), this.forgetAt(this.expired))
  }

  add(write: Write, time: number): void {
    if (write.hasValue) {
      if (write.expiresAt > 0) this.fixed.add(write.expiresAt, write)
      return
    }
    const { tombstoneLifeMs, maxSkewMs } = this.settings
    // Give even an old tombstone an eighth of the usual lifetime from now, so that it can reach the
    // other members. A full store may still evict it sooner.
    const at = Math.max(endOf(write) + tombstoneLifeMs, time + tombstoneLifeMs / 8)
    if (isHorizon(write)) {
      this.fixed.add(at, write)
      // The timestamp of this special tombstone says up to which time a member has evicted expired
      // keys. Ignore a timestamp that is more than `maxSkewMs` ahead, because it comes from a wrong
      // clock.
      if (write.ms <= time + maxSkewMs) this.horizon = Math.max(this.horizon, write.ms)
    } else if (write.isDelete) this.deleted.add(at, write)
    else this.expired.add(at, write)
  }

  remove(write: Write): void {
    this.fixed.remove(write)
    this.deleted.remove(write)
    this.expired.remove(write)
  }

  /** Returns a value that has to expire, or a tombstone that has to be forgotten. */
  due(time: number): Write | undefined {
    if (this.fixed.next <= time) return this.fixed.first
    if (this.forgetAt(this.deleted) <= time) return this.deleted.first
    if (this.forgetAt(this.expired) <= time) return this.expired.first
    return this.dispensable()
  }

  /**
   * Returns a tombstone that may be forgotten to make room, and advances `horizon` if necessary.
   *
   * The tombstone of a delete stays for at least `minTombstoneLifeMs`, an hour by default. The
   * cutoff for these tombstones is rounded down to a multiple of that time, so that all full
   * replicas forget the same ones.
   */
  evictable(time: number): Write | undefined {
    const hourMs = minTombstoneLifeMs(this.settings)
    this.forgottenUntil = Math.max(this.forgottenUntil, (Math.floor(time / hourMs) - 1) * hourMs)
    const oldest = this.expired.first
    if (oldest !== undefined && this.dispensable() === undefined) {
      const step = Math.ceil(oldest.expiresAt / HORIZON_STEP_MS) * HORIZON_STEP_MS
      this.horizon = Math.max(this.horizon, Math.min(step, Math.floor(time)))
    }
    return this.dispensable()
  }

  /**
   * Whether this tombstone is due to be forgotten, because it is too old or its room is needed. A
   * write that has a value is judged as if it were a delete with the same timestamp.
   */
  isForgotten(write: Write, time: number): boolean {
    return endOf(write) + this.settings.tombstoneLifeMs <= time || this.isForgottenEarly(write)
  }

  /**
   * Whether this write may have been replaced without a trace. Keys that expired up to the time
   * `horizon` are evicted. If this write is older than that, a later write of its key may have
   * expired and been evicted.
   */
  isBehindHorizon(write: Write, time: number): boolean {
    return write.ms <= this.horizon && time < this.horizon + this.settings.tombstoneLifeMs
  }

  /**
   * Cancels all decisions to forget tombstones early. Called when the clock turns out to have been
   * ahead.
   */
  reset(): void {
    this.horizon = 0
    this.forgottenUntil = 0
  }

  private dispensable(): Write | undefined {
    const { first: deleted } = this.deleted
    if (deleted !== undefined && this.isForgottenEarly(deleted)) return deleted
    const { first: expired } = this.expired
    return expired !== undefined && this.isForgottenEarly(expired) ? expired : undefined
  }

  private isForgottenEarly(write: Write): boolean {
    if (isExpired(write) && write.expiresAt <= this.horizon) return true
    return endOf(write) <= this.forgottenUntil && !isHorizon(write)
  }

  /**
   * Rounds the next deadline up to a fixed step. All members then forget a tombstone at the same
   * time, so replicas do not differ for long.
   */
  private forgetAt({ next }: Deadlines): number {
    const step = this.settings.tombstoneLifeMs / 8_640
    return Math.ceil(next / step) * step
  }
}

export function isHorizon(write: Write): boolean {
  return write.isDelete && write.key === HORIZON_KEY
}

/** An announced value looks the same, so `ReplicaState.mayBeDeleted` tests for that first. */
function isExpired(write: Write): boolean {
  return !write.hasValue && !write.isDelete
}

/**
 * Returns the time from which a tombstone's lifetime counts: the expiry time of an expired write,
 * and otherwise the stamp.
 */
function endOf(write: Write): number {
  return isExpired(write) ? write.expiresAt : write.ms
}
