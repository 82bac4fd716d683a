import type { ReplicaPeer } from './peers.ts'

/** What a peer said about itself at the start of a comparison. */
export interface CopyReport {
  readonly originId: string
  /** The members whose keys it has copied only in part. */
  readonly unfinished: readonly string[]
  /** The unfinished copies that keep the peer from being ready. */
  readonly awaited: readonly string[]
  /** Whether most of our leaves were empty there, as they are at a peer with only new writes. */
  readonly isSparse: boolean
}

/**
 * Whether a peer may have all keys of the named source. A peer whose own copy has not begun, or
 * broke off, is no evidence that the rest has arrived.
 */
export function vouchesFor(name: string, { sum }: ReplicaPeer, report: CopyReport): boolean {
  return sum !== 0 && !report.isSparse && !report.unfinished.includes(name)
}

/**
 * What the donor's unfinished copy of a source means for us. In both states, we do not vouch for
 * that source.
 * - `awaited`: the donor waits for the source's keys, and so do we.
 * - `released`: the donor does not wait, or another peer is sending us the rest.
 */
type Gap = 'awaited' | 'released'

/**
 * The unfinished copies of the donor, which is the peer that gave us most of our keys. Our copy is
 * no more complete than the donor's, although we may never have met its sources.
 */
export class InheritedCopy {
  /** Undefined if there has been none, or it has gone away. */
  readonly donor: ReplicaPeer | undefined
  /**
   * The donor's unfinished copies, by the name of the source. Only the constructor adds entries or
   * marks them `awaited`, so a report that arrives late cannot restart a wait that has ended.
   */
  private readonly gaps = new Map<string, Gap>()
  /** The peers that we have caught up with in a comparison, since a member last went away. */
  private tried = new WeakSet<ReplicaPeer>()

  constructor(donor?: ReplicaPeer, report?: Pick<CopyReport, 'unfinished' | 'awaited'>) {
    this.donor = donor
    for (const name of report?.unfinished ?? []) {
      this.gaps.set(name, report?.awaited.includes(name) ? 'awaited' : 'released')
    }
  }

  /** A wait that outlasts the donor, or our own process. */
  static awaiting(names: readonly string[]): InheritedCopy {
    return new InheritedCopy(undefined, { unfinished: names, awaited: names })
  }

  get names(): string[] {
    return [...this.gaps.keys()]
  }

  get awaited(): string[] {
    return this.names.filter((name) => this.gaps.get(name) === 'awaited')
  }

  hasTried(peer: ReplicaPeer): boolean {
    return this.tried.has(peer)
  }

  /** Follows a peer's report. We must either have that peer's keys, or be waiting for them. */
  release(peer: ReplicaPeer, report: CopyReport): void {
    const { awaited } = report
    for (const name of this.names) {
      const isOver = peer === this.donor ? !awaited.includes(name) : vouchesFor(name, peer, report)
      if (isOver) this.gaps.set(name, 'released')
    }
  }

  caughtUp(peer: ReplicaPeer, report: CopyReport): void {
    this.tried.add(peer)
    this.release(peer, report)
    for (const name of this.names) if (vouchesFor(name, peer, report)) this.close(name)
  }

  /** Asks all peers again, because a member that has left may have handed them its keys. */
  retry(): void {
    this.tried = new WeakSet()
  }

  close(name: string): void {
    this.gaps.delete(name)
  }
}
