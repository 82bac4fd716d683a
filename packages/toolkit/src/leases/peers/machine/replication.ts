import { type ClaimLog, PAGE_SIZE } from './claim-log.ts'
import type { Host } from './host.ts'
import type { Body } from './messages.ts'
import type { Tokens } from './tokens.ts'

/**
 * If a request for a page of claims has had no reply for this long, it is repeated when the other
 * process next offers its claims.
 */
const RETRY_MS = 1_000

/**
 * How far claims have been copied to and from one other process. `fetched` is a position in that
 * process's claim log, and `delivered` is a position in ours.
 */
class CopyProgress {
  fetched = 0
  delivered = 0
  /** The end position of the other process's claim log, according to its latest `offer` message. */
  offered = 0
  /** Our latest pull, until its page has arrived. */
  awaited: { readonly cursor: number; readonly since: number } | undefined
}

/**
 * Copies claims between the logs of two processes. The process with new claims sends an offer, and
 * the other process pulls them page by page.
 */
export class Replication {
  /** When a page of claims was last sent or received with more pages still to follow. */
  progressAt = Number.NEGATIVE_INFINITY
  private readonly host: Host
  private readonly log: ClaimLog
  private readonly tokens: Tokens
  private readonly peers = new Map<string, CopyProgress>()
  /**
   * The position in our claim log that stands for the fencing tokens from the other side of a
   * network split (see `shareTokens`). The page of claims that covers this position also carries
   * those tokens.
   */
  private tokensAt = 0

  constructor(host: Host, log: ClaimLog, tokens: Tokens) {
    this.host = host
    this.log = log
    this.tokens = tokens
  }

  /**
   * Gives the fencing tokens from the other side of a network split a position in the claim log, so
   * that other processes copy them together with the claims.
   */
  shareTokens(): void {
    this.tokensAt = ++this.log.end
  }

  /**
   * Whether this process has copied another process's claim log up to the position `cursor`. The
   * default is the latest end position that the other process has reported.
   */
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
    if (from === this.host.self) return
    const progress = this.progressOf(from)
    progress.offered = Math.max(progress.offered, end)
    const { fetched, awaited } = progress
    if (fetched >= end) this.host.send(from, { type: 'copied', cursor: fetched })
    else if (awaited === undefined || this.host.now() >= awaited.since + RETRY_MS) this.pull(from)
  }

  onPull(from: string, { cursor, known }: Body<'pull'>): void {
    const now = this.host.now()
    const page = this.log.after(now, cursor, known)
    if (!page.isLast) this.progressAt = now
    this.onCopied(from, { cursor })
    const vector = page.isLast ? this.log.known : []
    const hasTokens = cursor < this.tokensAt && this.tokensAt <= page.cursor
    const tokens = hasTokens ? this.tokens.foreignEntries : []
    this.host.send(from, { type: 'page', after: cursor, ...page, known: vector, tokens })
  }

  onPage(from: string, page: Body<'page'>): void {
    const { after, cursor, isLast, known, tokens = [] } = page
    const now = this.host.now()
    const progress = this.progressOf(from)
    if (after > progress.fetched) return
    // A late copy of a page would extend its claims by the delay.
    const claims = cursor > progress.fetched ? page.claims : []
    // Drop the page of claims if there is no memory for it. The sender will offer its claims again,
    // and copying resumes once enough claims have expired here.
    const bytes = this.log.bytesToAdd(claims)
    if (bytes > 0 && !this.host.hasRoom('copy', bytes)) return
    for (const entry of claims) this.log.merge(now, entry)
    this.log.cover(known)
    const news = tokens.filter(([name, token]) => this.tokens.addForeign(now, name, token))
    if (news.length > 0) this.shareTokens()
    progress.fetched = Math.max(progress.fetched, cursor)
    // Two pulls can be in flight. If both pages led to another pull, every claim would cross the
    // line twice from then on.
    if (after !== progress.awaited?.cursor) return
    progress.awaited = undefined
    if (!isLast) this.progressAt = now
    if (!isLast || progress.fetched < progress.offered) this.pull(from)
    else this.host.send(from, { type: 'copied', cursor: progress.fetched })
  }

  onCopied(from: string, { cursor }: Body<'copied'>): void {
    const progress = this.progressOf(from)
    progress.delivered = Math.max(progress.delivered, cursor)
  }

  forget(id: string): void {
    this.peers.delete(id)
  }

  /**
   * Drops the copying progress of processes that gossip no longer lists. Calling `forget` at their
   * departure is not enough, because any later call of `progressOf` recreates the entry.
   */
  sweep(): void {
    for (const id of this.peers.keys()) if (this.host.statusOf(id) === 'absent') this.forget(id)
  }

  /**
   * Pulls without waiting for an offer, which saves a round trip. A copy that is more than a page
   * behind is under way already, and would only get the same page twice.
   */
  prefetch(from: string): void {
    const { offered, fetched } = this.progressOf(from)
    if (from !== this.host.self && offered - fetched <= PAGE_SIZE) this.pull(from)
  }

  private pull(from: string): void {
    const progress = this.progressOf(from)
    progress.awaited = { cursor: progress.fetched, since: this.host.now() }
    this.host.send(from, { type: 'pull', cursor: progress.fetched, known: this.log.known })
  }

  private progressOf(id: string): CopyProgress {
    let progress = this.peers.get(id)
    if (progress === undefined) {
      progress = new CopyProgress()
      this.peers.set(id, progress)
    }
    return progress
  }
}
