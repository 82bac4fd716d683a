import type { ClaimLog } from './claim-log.ts'
import type { Host } from './host.ts'
import type { Body } from './messages.ts'

/** How long a pull may stay unanswered before it is repeated. */
const RETRY_MS = 1_000

/** How far claims have been copied between this process and one other, as cursors. */
class Progress {
  fetched = 0
  delivered = 0
  /** The end of its log, as last offered. */
  offered = 0
  pulledAt = Number.NEGATIVE_INFINITY
}

/** Copies claims between logs. The process that has news offers it, and the other pulls. */
export class Replication {
  /** When a page last came or went that had more behind it. */
  progressAt = Number.NEGATIVE_INFINITY
  private readonly host: Host
  private readonly log: ClaimLog
  private readonly peers = new Map<string, Progress>()

  constructor(host: Host, log: ClaimLog) {
    this.host = host
    this.log = log
  }

  /** Whether this process has the other's log up to the cursor, by default as far as it was offered. */
  hasFetched(id: string, cursor = this.progressOf(id).offered): boolean {
    return id === this.host.self || this.progressOf(id).fetched >= cursor
  }

  hasDelivered(id: string, cursor = this.log.end): boolean {
    return id === this.host.self || this.progressOf(id).delivered >= cursor
  }

  offer(to: string): void {
    if (!this.hasDelivered(to)) this.host.send(to, { type: 'offer', end: this.log.end })
  }

  onOffer(from: string, { end }: Body<'offer'>): void {
    const progress = this.progressOf(from)
    progress.offered = Math.max(progress.offered, end)
    if (from === this.host.self) return
    if (progress.fetched >= end) this.host.send(from, { type: 'copied', cursor: progress.fetched })
    else if (this.host.now() >= progress.pulledAt + RETRY_MS) this.pull(from, progress)
  }

  onPull(from: string, { cursor, known }: Body<'pull'>): void {
    const now = this.host.now()
    const page = this.log.after(now, cursor, known)
    if (!page.isLast) this.progressAt = now
    this.onCopied(from, { cursor })
    const vector = page.isLast ? this.log.known : []
    this.host.send(from, { type: 'page', after: cursor, ...page, known: vector })
  }

  onPage(from: string, { after, cursor, claims, isLast, known }: Body<'page'>): void {
    const now = this.host.now()
    const progress = this.progressOf(from)
    if (after !== progress.fetched) return
    for (const entry of claims) this.log.merge(now, entry)
    this.log.cover(known)
    progress.fetched = cursor
    progress.pulledAt = Number.NEGATIVE_INFINITY
    if (!isLast) this.progressAt = now
    if (!isLast || cursor < progress.offered) this.pull(from, progress)
    else this.host.send(from, { type: 'copied', cursor })
  }

  onCopied(from: string, { cursor }: Body<'copied'>): void {
    const progress = this.progressOf(from)
    progress.delivered = Math.max(progress.delivered, cursor)
  }

  forget(id: string): void {
    this.peers.delete(id)
  }

  private pull(from: string, progress: Progress): void {
    progress.pulledAt = this.host.now()
    this.host.send(from, { type: 'pull', cursor: progress.fetched, known: this.log.known })
  }

  private progressOf(id: string): Progress {
    let progress = this.peers.get(id)
    if (progress === undefined) {
      progress = new Progress()
      this.peers.set(id, progress)
    }
    return progress
  }
}
