import type { Share } from '../node/load/memory.ts'
import { type Wait, WaitBudget } from '../node/load/wait-budget.ts'
import type { ClusterNode } from '../node/node.ts'
import { type Chunk, memoryOf, type Page } from './protocol.ts'
import { SMALL_PAGE_BYTES } from './pulls.ts'

/**
 * Unread chunks share a memory budget with waiting calls. They may take this fraction of the memory
 * that the calls leave free.
 */
const UNREAD_SHARE = 1 / 4

/**
 * The chunks of a page except its first. Readers that shared the request for the page also share
 * these chunks.
 */
interface UnreadChunks {
  /** The unread chunks, or an empty list once they have been evicted. */
  chunks: readonly Chunk[]
  readonly bytes: number
  readers: number
}

/** The memory that one reader currently holds. */
export interface ReaderUsage {
  unread?: UnreadChunks | undefined
  /**
   * Each reader decodes its own copy of a chunk. This reserves the memory for that copy while the
   * application processes it.
   */
  copy?: Wait | undefined
}

/**
 * Accounts for the memory that stream readers hold. Slow readers must not fill the budget, or other
 * calls would be refused. When memory is short, we evict the oldest unread chunks, and their
 * readers pull them again later.
 */
export class ReaderMemory {
  private readonly share: Share
  private readonly copies: WaitBudget
  private readonly byPage = new WeakMap<Page, UnreadChunks>()
  /** The unread chunks of all pages, oldest first. */
  private readonly unread = new Set<UnreadChunks>()
  private unreadBytes = 0

  constructor(node: ClusterNode) {
    this.share = node.memory.shares.calls
    this.copies = new WaitBudget(node)
  }

  /**
   * Stores a page's chunks except the first. The reader consumes the first chunk immediately, so it
   * makes progress even if the rest is evicted.
   */
  keepUnread(usage: ReaderUsage, page: Page): void {
    if (page.chunks.length <= 1) return
    const known = this.byPage.get(page)
    usage.unread = known !== undefined && this.unread.has(known) ? known : this.add(page)
    usage.unread.readers++
  }

  releaseUnread(usage: ReaderUsage): void {
    if (usage.unread !== undefined && --usage.unread.readers === 0) this.evict(usage.unread)
    usage.unread = undefined
  }

  /**
   * Reserves memory for the reader's decoded copy of a chunk, replacing its previous reservation.
   * Small chunks need no reservation. Returns false if there is no room.
   */
  reserveCopy(usage: ReaderUsage, key: string, bytes: number): boolean {
    const { share, copies } = this
    usage.copy?.end()
    if (bytes <= SMALL_PAGE_BYTES) return true
    // A chunk may use half of the free memory, leaving the rest to other calls. If no other reader
    // has a reservation, a larger chunk is allowed too, but we reserve only that half for it.
    const maxBytes = Math.floor(share.room / 2)
    if (bytes > maxBytes && copies.size > 0) return share.refuse()
    usage.copy = copies.begin(key, Math.min(bytes, maxBytes))
    return usage.copy !== undefined
  }

  release(usage: ReaderUsage): void {
    usage.copy?.end()
    this.releaseUnread(usage)
  }

  private add(page: Page): UnreadChunks {
    const { share } = this
    const chunks = page.chunks.slice(1)
    const bytes = chunks.reduce((sum, chunk) => sum + memoryOf(chunk), 0)
    const added = { chunks, bytes, readers: 0 }
    const maxBytes = UNREAD_SHARE * (this.unreadBytes + share.room)
    for (const oldest of this.unread) {
      if (this.unreadBytes + bytes <= maxBytes) break
      this.evict(oldest)
    }
    this.byPage.set(page, added)
    this.unread.add(added)
    this.unreadBytes += bytes
    share.add(bytes)
    return added
  }

  private evict(unread: UnreadChunks): void {
    if (!this.unread.delete(unread)) return
    unread.chunks = []
    this.unreadBytes -= unread.bytes
    this.share.release(unread.bytes)
  }
}
