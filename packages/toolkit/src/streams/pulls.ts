import type { ClusterNode } from '../node/node.ts'
import { PAGE_BYTES, POLL_MS, PULL, type Pull } from './protocol.ts'

const PULL_MS = POLL_MS + 3_000
export const SMALL_PAGE_BYTES = 16 * 1024
/** The part of the memory for waiting calls that pages of the full size may take. */
const LARGE_PAGES_SHARE = 1 / 8

/** The requests for pages. Readers at the same position share one, so a hot stream costs little. */
export class Pulls {
  private readonly node: ClusterNode
  private readonly inFlight = new Map<string, Promise<unknown>>()

  constructor(node: ClusterNode) {
    this.node = node
  }

  /** What a pull of this position would add to the memory. */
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
      .request(member, PULL, sized, { timeoutMs: PULL_MS })
      .finally(() => inFlight.delete(id))
    inFlight.set(id, pulling)
    return pulling
  }
}

function idOf(member: string, { key, generation, from }: Pull): string {
  return `${generation} ${from} ${member.length} ${member}${key}`
}
