import type { LinkLimits } from '../limits.ts'
import type { Peer } from '../link.ts'
import type { LoggedRun, Publication } from './topic.ts'

/** The publications of one log entry, and the log's index record (`LoggedRun`) for each of them. */
interface Receipt {
  readonly runs: readonly LoggedRun[]
  readonly publications: readonly Publication[]
}

/**
 * Settles each publication once it has been written to every peer's connection. A slow or
 * unreachable peer may delay that by up to `holdUpMs`. We then stop waiting for that peer until it
 * has kept up for `keptUpMs`, so it costs the publisher one second in total, not one per message.
 */
export class Receipts {
  private readonly waiting: Receipt[] = []
  private readonly peers: ReadonlyMap<string, Peer>
  private readonly limits: LinkLimits

  constructor(peers: ReadonlyMap<string, Peer>, limits: LinkLimits) {
    this.peers = peers
    this.limits = limits
  }

  add(runs: readonly LoggedRun[], publications: readonly Publication[]): void {
    this.waiting.push({ runs, publications })
  }

  /**
   * Settles the publications that are done. Returns the delay until the next call, if any still
   * wait.
   */
  settle(now: number): number | undefined {
    const { waiting } = this
    let done = 0
    for (const { runs, publications } of waiting) {
      if (this.isHeldUp(now, runs[0])) break
      done++
      for (let index = 0; index < runs.length; index++) {
        publications[index].settle(receivers(runs[index]))
      }
    }
    if (done === waiting.length) {
      waiting.length = 0
      return undefined
    }
    waiting.splice(0, done)
    return Math.max(1, waiting[0].runs[0].publishedAt + this.limits.holdUpMs - now)
  }

  private isHeldUp(now: number, { offset, publishedAt }: LoggedRun): boolean {
    for (const peer of this.peers.values()) {
      if (!peer.isPresent || wasWrittenTo(peer, offset) || this.isExcused(now, peer)) continue
      if (now - publishedAt < this.limits.holdUpMs) return true
      peer.excusedAt = now
    }
    return false
  }

  /**
   * Whether we have stopped waiting for this lagging peer. If so, this restarts the period
   * (`keptUpMs`) for which the peer must keep up before we wait for it again.
   */
  private isExcused(now: number, peer: Peer): boolean {
    const { excusedAt } = peer
    if (excusedAt === undefined || now - excusedAt >= this.limits.keptUpMs) return false
    peer.excusedAt = now
    return true
  }
}

function wasWrittenTo({ link }: Peer, offset: number): boolean {
  return (
    link?.hasSubscribed === true && link.cursor > offset && !link.lanes.isBehind && !link.hasBacklog
  )
}

/**
 * Counts the subscribers that receive a batch of messages. A lagging subscriber counts as long as
 * the batch is still in the log.
 */
function receivers({ topic, last }: LoggedRun): number {
  let count = 0
  for (const { after, missed, link } of topic.subscriptions.values()) {
    if ((after >= last || topic.lastDropped < last) && missed < last && link.isOpen) count++
  }
  return count
}
