import type { LinkLimits } from '../limits.ts'
import type { Link, Peer } from '../link.ts'
import type { LoggedRun, Publication } from './topic.ts'

/**
 * The batches of messages that were published in one log entry. `runs[i]` is the log's record for
 * `publications[i]`.
 */
interface Receipt {
  readonly runs: readonly LoggedRun[]
  readonly publications: readonly Publication[]
}

/**
 * Tells the application when its published messages have been written to every peer's connection,
 * by calling `Publication.settle`. A slow or unreachable peer may delay that call by up to
 * `holdUpMs`. We then stop waiting for that peer until it has kept up for `keptUpMs`. So a slow
 * peer delays the publisher once, and not once per message.
 */
export class Receipts {
  private readonly waiting: Receipt[] = []
  /** The links whose first window has delayed a publish for all of `holdUpMs`. */
  private readonly timedOut = new WeakSet<Link>()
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
   * Calls `settle` on the publications that no peer is holding up any longer. If others still wait,
   * returns the delay after which to call this method again.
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
      if (!peer.isPresent || wasWrittenTo(peer, offset)) continue
      const { link } = peer
      const isOurDelay = link !== undefined && this.waitsForFirstWindow(link, offset)
      if (!isOurDelay && this.isExcused(now, peer)) continue
      if (now - publishedAt < this.limits.holdUpMs) return true
      peer.excusedAt = now
      if (isOurDelay) this.timedOut.add(link)
    }
    return false
  }

  /**
   * Whether the entry waits only because the link has yet to measure its line. A peer's earlier lag
   * does not excuse that: the kernel could have taken the entry, and an exit would lose it.
   */
  private waitsForFirstWindow(link: Link, offset: number): boolean {
    return link.window.isUnmeasured && link.lanes.holds(offset) && !this.timedOut.has(link)
  }

  /**
   * Whether we have stopped waiting for this lagging peer. We wait for it again only after it has
   * kept up for `keptUpMs`. The peer is lagging right now, so a call that returns true restarts
   * that period.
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
    link?.hasSubscribed === true &&
    link.cursor > offset &&
    !link.lanes.holds(offset) &&
    !link.hasBacklog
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
