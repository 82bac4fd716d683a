import { CLAIM_RETENTION_MS } from '../../store/lease-store.ts'
import type { ClaimEntry, VersionVector } from './messages.ts'
import { textBytes } from './text-bytes.ts'

export interface ClaimRecord {
  readonly key: string
  /** Identifies the call that won the claim. */
  readonly holder: string
  readonly until: number
  /**
   * The epoch that decided the claim. If two records have the same key, the holder from the later
   * epoch wins.
   */
  readonly epoch: number
  readonly origin: Origin
  readonly sequence: number
  readonly position: number
}

/** A process that has written claim records, which it numbers in sequence. */
interface Origin {
  readonly id: string
  /**
   * Our log is up to date with the records of the process `id` up to this sequence number. It has
   * each of them, unless the record was replaced by a newer one or is past its retention time.
   */
  known: number
  records: number
}

export interface ClaimPage {
  readonly claims: ClaimEntry[]
  readonly cursor: number
  readonly isLast: boolean
}

export const PAGE_SIZE = 1_000
/** The memory that a record uses, not counting its key and holder. */
const RECORD_BYTES = 180
/**
 * One call of `after` skips pages whose claims the reader already has. After about this many pages
 * it returns an empty result, to limit the work of one call.
 */
const PAGES_SKIPPED = 50
/**
 * The keys are spread over this many maps. A single `Map` with a million keys would block the event
 * loop each time it grows.
 */
const SHARDS = 32
/**
 * A claim is sent with its remaining time, so the receiver computes an expiry that is later than
 * the sender's by the time in transit. An expiry that is later by up to this much does not count as
 * an extension of the claim.
 */
const TRAVEL_MS = 100

export function entryOf(now: number, record: ClaimRecord): ClaimEntry {
  const { key, until, holder, epoch, origin, sequence } = record
  return [key, Math.ceil(until - now), holder, epoch, origin.id, sequence]
}

/**
 * Stores the claims that a process knows, indexed by key and in the order of writing. Other
 * processes copy the log page by page with a cursor. Logs can be merged in any order.
 */
export class ClaimLog {
  size = 0
  bytes = 0
  /**
   * The log's latest position, which is also the cursor of a reader that is up to date. Each write
   * advances it. `Replication.shareTokens` also takes a position, so that readers copy fencing
   * tokens together with the claims.
   */
  end = 0
  private readonly own: Origin
  private readonly origins = new Map<string, Origin>()
  private readonly shards: (Map<string, ClaimRecord> | undefined)[] = []
  /**
   * The records in the order of writing. No page is empty. Replaced records stay until a sweep
   * removes them.
   */
  private readonly pages: ClaimRecord[][] = []
  private sweepIndex = 0

  constructor(self: string) {
    this.own = this.originOf(self)
  }

  get known(): VersionVector {
    return Array.from(this.origins.values(), ({ id, known }) => [id, known])
  }

  get(key: string): ClaimRecord | undefined {
    return this.shardOf(key).get(key)
  }

  hasUnexpired(now: number): boolean {
    return this.pages.some((page) => page.some(({ until }) => until > now))
  }

  write(now: number, key: string, holder: string, until: number, epoch: number): ClaimRecord {
    const { own } = this
    const position = ++this.end
    return this.put(now, {
      key,
      holder,
      until,
      epoch,
      origin: own,
      sequence: ++own.known,
      position,
    })
  }

  merge(now: number, [key, leftMs, holder, epoch, id, sequence]: ClaimEntry): void {
    if (leftMs <= -CLAIM_RETENTION_MS) return
    const until = now + leftMs
    const known = this.get(key)
    if (known !== undefined) {
      const isSameOrigin = known.epoch === epoch && known.origin.id === id
      if (isSameOrigin && sequence <= known.sequence) return
      const isLonger = until > known.until + TRAVEL_MS
      const isLater = epoch === known.epoch ? isSameOrigin || isLonger : epoch > known.epoch
      // During a network split, each group of processes may have given the key to a different
      // caller. Only one caller stays on record, but the key stays taken until the later of the two
      // claims expires.
      if (!isLater && isLonger) this.write(now, key, known.holder, until, known.epoch)
      if (!isLater) return
      if (known.until > until + TRAVEL_MS) {
        this.write(now, key, holder, known.until, epoch)
        return
      }
    }
    const position = ++this.end
    this.put(now, { key, holder, until, epoch, origin: this.originOf(id), sequence, position })
  }

  /** The memory that merging these entries would add, counting only the keys that are new. */
  bytesToAdd(entries: readonly ClaimEntry[]): number {
    let bytes = 0
    for (const [key, , holder] of entries) if (!this.get(key)) bytes += bytesOf(key, holder)
    return bytes
  }

  /**
   * Advances this log's version vector (the sequence number up to which it has each writer's
   * records). Call this after copying everything from another log, with that log's vector.
   */
  cover(vector: VersionVector): void {
    for (const [id, sequence] of vector) {
      const origin = this.origins.get(id)
      if (origin !== undefined) origin.known = Math.max(origin.known, sequence)
    }
  }

  /**
   * Returns the next page of records written after the cursor, leaving out the records that the
   * reader's version vector covers.
   */
  after(now: number, cursor: number, vector: VersionVector = []): ClaimPage {
    const { pages } = this
    const known = new Map(vector)
    const isNews = (record: ClaimRecord): boolean =>
      record.position > cursor &&
      record.sequence > (known.get(record.origin.id) ?? 0) &&
      this.get(record.key) === record
    const first = pages.findLastIndex((page) => endOf(page) <= cursor) + 1
    for (let index = first; ; index++) {
      const claims = (pages[index] ?? []).filter(isNews).map((record) => entryOf(now, record))
      if (index >= pages.length - 1) return { claims, cursor: this.end, isLast: true }
      if (claims.length > 0 || index - first === PAGES_SKIPPED) {
        return { claims, cursor: endOf(pages[index]), isLast: false }
      }
    }
  }

  /**
   * Drops the records that are past their retention time from `pageCount` pages. Successive calls
   * cycle through all pages.
   */
  sweep(now: number, pageCount: number): void {
    const { pages } = this
    for (let left = Math.min(pageCount, pages.length); left > 0; left--) {
      if (this.sweepIndex >= pages.length) this.sweepIndex = 0
      const kept = pages[this.sweepIndex].filter((record) => this.retain(now, record))
      const previous = this.sweepIndex > 0 ? pages[this.sweepIndex - 1] : undefined
      if (kept.length + (previous?.length ?? PAGE_SIZE) > PAGE_SIZE) pages[this.sweepIndex++] = kept
      else {
        previous?.push(...kept)
        pages.splice(this.sweepIndex, 1)
      }
    }
  }

  private put(now: number, record: ClaimRecord): ClaimRecord {
    const shard = this.shardOf(record.key)
    if (!shard.has(record.key)) this.size++
    shard.set(record.key, record)
    record.origin.records++
    this.bytes += bytesOf(record.key, record.holder)
    const last = this.pages.at(-1)
    if (last !== undefined && last.length < PAGE_SIZE) last.push(record)
    else {
      this.pages.push([record])
      this.sweep(now, 2)
    }
    return record
  }

  /**
   * Returns whether to keep a claim record, and removes it from the index by key if not. A record
   * that a newer one has replaced is still kept until its own retention time ends. Dropping it
   * earlier would need an index lookup for every record in each sweep.
   */
  private retain(now: number, record: ClaimRecord): boolean {
    const { key, until, origin } = record
    if (until + CLAIM_RETENTION_MS > now) return true
    this.bytes -= bytesOf(key, record.holder)
    if (--origin.records === 0 && origin !== this.own) this.origins.delete(origin.id)
    if (this.get(key) !== record) return false
    this.shardOf(key).delete(key)
    this.size--
    return false
  }

  private originOf(id: string): Origin {
    const origin = this.origins.get(id) ?? { id, known: 0, records: 0 }
    this.origins.set(id, origin)
    return origin
  }

  private shardOf(key: string): Map<string, ClaimRecord> {
    let hash = 0
    for (let index = 0; index < key.length; index++)
      hash = (hash * 11 + key.charCodeAt(index)) % SHARDS
    const shard = this.shards[hash] ?? new Map<string, ClaimRecord>()
    this.shards[hash] = shard
    return shard
  }
}

function bytesOf(key: string, holder: string): number {
  return RECORD_BYTES + textBytes(key) + holder.length
}

function endOf(page: readonly ClaimRecord[]): number {
  return page[page.length - 1].position
}
