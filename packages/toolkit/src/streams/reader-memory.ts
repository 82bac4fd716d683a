import type { Share } from '../node/load/memory.ts'
import { type Wait, WaitBudget } from '../node/load/wait-budget.ts'
import type { ClusterNode } from '../node/node.ts'
import { type Chunk, memoryOf, type Page } from './protocol.ts'
import { SMALL_PAGE_BYTES } from './pulls.ts'

/** The part of the memory for waiting calls that unread chunks may take. */
const UNREAD_SHARE = 1 / 4

/** The chunks of a page after its first. Readers that have shared a pull share them too. */
interface Unread {
  /** Empty once they have been evicted. */
  chunks: readonly Chunk[]
  readonly bytes: number
  readers: number
}

/** What one reader keeps in memory. */
export interface Held {
  unread?: Unread | undefined
  /** For the chunk that the application has, since each reader decodes a copy of its own. */
  copy?: Wait | undefined
}

/**
 * Counts what readers keep. Unread chunks can be pulled again, so those that have waited longest make
 * room for new ones, and slow readers cause no refusals.
 */
export class ReaderMemory {
  private readonly share: Share
  private readonly copies: WaitBudget
  private readonly byPage = new WeakMap<Page, Unread>()
  /** The oldest comes first. */
  private readonly unread = new Set<Unread>()
  private unreadBytes = 0

  constructor(node: ClusterNode) {
    this.share = node.memory.shares.calls
    this.copies = new WaitBudget(node)
  }

  /** The reader takes the first chunk at once, so that it advances whatever is evicted. */
  keepUnread(held: Held, page: Page): void {
    if (page.chunks.length <= 1) return
    const known = this.byPage.get(page)
    held.unread = known !== undefined && this.unread.has(known) ? known : this.add(page)
    held.unread.readers++
  }

  releaseUnread(held: Held): void {
    if (held.unread !== undefined && --held.unread.readers === 0) this.evict(held.unread)
    held.unread = undefined
  }

  /** Replaces the reader's former copy. False if there is no room. */
  reserveCopy(held: Held, key: string, bytes: number): boolean {
    const { share, copies } = this
    held.copy?.end()
    if (bytes <= SMALL_PAGE_BYTES) return true
    // A chunk leaves half of the room to other calls. One reader at a time can have any chunk.
    const mostBytes = Math.floor(share.room / 2)
    if (bytes > mostBytes && copies.size > 0) return share.refuse()
    held.copy = copies.begin(key, Math.min(bytes, mostBytes))
    return held.copy !== undefined
  }

  release(held: Held): void {
    held.copy?.end()
    this.releaseUnread(held)
  }

  private add(page: Page): Unread {
    const { share } = this
    const chunks = page.chunks.slice(1)
    const bytes = chunks.reduce((sum, chunk) => sum + memoryOf(chunk), 0)
    const added = { chunks, bytes, readers: 0 }
    const mostBytes = UNREAD_SHARE * (this.unreadBytes + share.room)
    for (const oldest of this.unread) {
      if (this.unreadBytes + bytes <= mostBytes) break
      this.evict(oldest)
    }
    this.byPage.set(page, added)
    this.unread.add(added)
    this.unreadBytes += bytes
    share.add(bytes)
    return added
  }

  private evict(unread: Unread): void {
    if (!this.unread.delete(unread)) return
    unread.chunks = []
    this.unreadBytes -= unread.bytes
    this.share.release(unread.bytes)
  }
}
