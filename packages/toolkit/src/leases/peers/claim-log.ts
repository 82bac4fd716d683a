import { CLAIM_RETENTION_MS } from '../lease-store.ts'
import type { ClaimEntry } from './protocol.ts'

export interface ClaimRecord {
  readonly key: string
  /** It is empty for a claim of version 0.1. */
  readonly holder: string
  readonly until: number
  readonly position: number
}

export interface ClaimPage {
  readonly claims: ClaimEntry[]
  readonly cursor: number
  readonly isLast: boolean
}

const PAGE_SIZE = 1_000
/** One `Map` of a million keys would block the event loop each time it grows. */
const SHARDS = 32

/** The committed claims, by key and in the order of writing, so that others can follow by a cursor. */
export class ClaimLog {
  size = 0
  /** The cursor of a reader that has everything. */
  end = 0
  private readonly shards: (Map<string, ClaimRecord> | undefined)[] = []
  /** No page is empty. Replaced records stay until the sweep reaches them. */
  private readonly pages: ClaimRecord[][] = []
  private sweepIndex = 0

  get(key: string): ClaimRecord | undefined {
    return this.shardOf(key).get(key)
  }

  put(now: number, key: string, holder: string, until: number): void {
    const record = { key, holder, until, position: ++this.end }
    const shard = this.shardOf(key)
    if (!shard.has(key)) this.size++
    shard.set(key, record)
    const last = this.pages.at(-1)
    if (last !== undefined && last.length < PAGE_SIZE) last.push(record)
    else {
      this.pages.push([record])
      this.sweep(now, 2)
    }
  }

  /** Returns the next page of what was written after the cursor. */
  after(now: number, cursor: number): ClaimPage {
    const { pages } = this
    const index = pages.findLastIndex((page) => endOf(page) <= cursor) + 1
    const isLast = index >= pages.length - 1
    const claims = (pages[index] ?? [])
      .filter((record) => record.position > cursor && this.get(record.key) === record)
      .map(({ key, until, holder }): ClaimEntry => [key, Math.ceil(until - now), holder])
    return { claims, cursor: isLast ? this.end : endOf(pages[index]), isLast }
  }

  /** Drops old records from a few pages. Successive calls go round all of them. */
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

  /** A replaced record is dropped when its own time is over, which saves a lookup for all others. */
  private retain(now: number, record: ClaimRecord): boolean {
    if (record.until + CLAIM_RETENTION_MS > now) return true
    if (this.get(record.key) !== record) return false
    this.shardOf(record.key).delete(record.key)
    this.size--
    return false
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

function endOf(page: readonly ClaimRecord[]): number {
  return page[page.length - 1].position
}
