import type { LinkLimits } from './limits.ts'
import type { Peer } from './link.ts'
import type { LogEntry } from './topic.ts'

/** A publication whose publisher wants to know when the connections have taken it. */
interface Receipt {
  readonly entry: LogEntry
  /** Told how many peers listen to the topic. */
  readonly settled: (receivers: number) => void
}

/**
 * Tells publishers when every peer's connection has taken what they published. A peer that does not
 * keep up, or cannot be reached, may hold that up for `holdUpMs`. Then it is passed over until it has
 * kept up for `keptUpMs`, so that it costs the publisher one second and not one a message.
 */
export class Receipts {
  private readonly waiting: Receipt[] = []
  private readonly peers: ReadonlyMap<string, Peer>
  private readonly limits: LinkLimits

  constructor(peers: ReadonlyMap<string, Peer>, limits: LinkLimits) {
    this.peers = peers
    this.limits = limits
  }

  add(entry: LogEntry, settled: Receipt['settled']): void {
    this.waiting.push({ entry, settled })
  }

  /** When to look again if nothing else happens, in ms; undefined: nobody waits. */
  settle(now: number): number | undefined {
    const { waiting } = this
    let done = 0
    for (const { entry, settled } of waiting) {
      if (this.isHeldUp(now, entry)) break
      done++
      settled(receivers(entry))
    }
    waiting.splice(0, done)
    if (waiting.length === 0) return undefined
    return Math.max(1, waiting[0].entry.publishedAt + this.limits.holdUpMs - now)
  }

  private isHeldUp(now: number, entry: LogEntry): boolean {
    for (const peer of this.peers.values()) {
      if (!peer.isPresent || hasTaken(peer, entry) || this.isExcused(now, peer)) continue
      if (now - entry.publishedAt < this.limits.holdUpMs) return true
      peer.excusedAt = now
    }
    return false
  }

  /** Of a peer that is behind: for as long as it has been again and again since it held us up. */
  private isExcused(now: number, peer: Peer): boolean {
    const { excusedAt } = peer
    if (excusedAt === undefined || now - excusedAt >= this.limits.keptUpMs) return false
    peer.excusedAt = now
    return true
  }
}

function hasTaken({ link }: Peer, { place }: LogEntry): boolean {
  return (
    link?.hasListened === true && link.place > place && !link.lanes.isBehind && !link.hasBacklog
  )
}

function receivers({ topic, last }: LogEntry): number {
  let count = 0
  for (const { after, missed, link } of topic.listeners.values())
    if (after >= last && missed < last && link.peer.link === link) count++
  return count
}
