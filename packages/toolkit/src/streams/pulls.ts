import type { ClusterNode } from '../node/node.ts'
import { PAGE_BYTES, POLL_MS, PULL, type Pull } from './protocol.ts'

const PULL_MS = POLL_MS + 3_000
export const SMALL_PAGE_BYTES = 16 * 1024
/**
 * Readers ask for small pages once the pending page requests use this fraction of the memory budget
 * for waiting calls. For this check, every request counts as a full-size page.
 */
const LARGE_PAGES_SHARE = 1 / 8

/**
 * Sends the requests for pages of streams. Readers at the same position share one request, so a
 * stream with many readers is cheap.
 */
export class Pulls {
  private readonly node: ClusterNode
  private readonly inFlight = new Map<string, Promise<unknown>>()

  constructor(node: ClusterNode) {
    this.node = node
  }

  /**
   * Returns the memory that this pull would add, which is 0 if the same page is already being
   * requested.
   */
  bytesOf(member: string, pull: Pull): number {
    if (this.inFlight.has(idOf(member, pull))) return 0
    const roomBytes = LARGE_PAGES_SHARE * this.node.memory.shares.calls.maxBytes
    const { maxBytes = PAGE_BYTES } = pull
    return this.inFlight.size * PAGE_BYTES < roomBytes
      ? maxBytes
      : Math.min(maxBytes, SMALL_PAGE_BYTES)
  }

  request(member: string, pull: Pull): Promise<unknown> {
    const { inFlight, node } = this
    const id = idOf(member, pull)
    const known = inFlight.get(id)
    if (known !== undefined) return known
    const sized: Pull = { ...pull, maxBytes: this.bytesOf(member, pull) }
    const pulling = node.requests
      .transfer(member, PULL, sized, PULL_MS)
      .finally(() => inFlight.delete(id))
    inFlight.set(id, pulling)
    return pulling
  }
}

function idOf(member: string, { key, generation, from }: Pull): string {
  return `${generation} ${from} ${member.length} ${member}${key}`
}
