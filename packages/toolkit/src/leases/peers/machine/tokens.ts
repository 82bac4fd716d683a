import type { TokenEntry } from './messages.ts'

const NEWS_MS = 15_000
const MAX_NAMES = 1_000
const RETENTION_MS = 3_600_000
/** The estimated memory of one remembered token, assuming a long lease name. */
const ENTRY_BYTES = 400

/** Remembers the highest fencing token of each lease name that was granted recently. */
class RecentTokens {
  private readonly tokens = new Map<string, { readonly token: number; readonly at: number }>()

  get entries(): TokenEntry[] {
    return Array.from(this.tokens, ([name, { token }]) => [name, token])
  }

  addedAt(name: string): number {
    return this.tokens.get(name)?.at ?? Number.NEGATIVE_INFINITY
  }

  get size(): number {
    return this.tokens.size
  }

  get(name: string): number {
    return this.tokens.get(name)?.token ?? 0
  }

  /** Records a token. Returns whether it is higher than the name's known token. */
  add(now: number, name: string, token: number): boolean {
    const { tokens } = this
    if (token <= this.get(name)) return false
    tokens.delete(name)
    tokens.set(name, { token, at: now })
    // Let the map grow to twice its limit, because evicting many entries at once is cheaper than
    // evicting one per grant.
    if (tokens.size > 2 * MAX_NAMES) this.sweep(now)
    return true
  }

  sweep(now: number): void {
    const { tokens } = this
    for (const [name, { at }] of tokens) {
      if (tokens.size <= MAX_NAMES && now < at + RETENTION_MS) return
      tokens.delete(name)
    }
  }
}

/**
 * Remembers the fencing tokens of recent leases, including those that have ended. During a network
 * split, both sides may grant a lease on the same name. A fenced resource then only accepts writes
 * with the highest token that it has seen, so the holder with the lower token is locked out. To
 * find such holders, the sides compare their tokens when the split heals. A "foreign" token is one
 * that was not granted on the current leader's side of the split.
 */
export class Tokens {
  /** The highest token that the other side of a network split is known to have granted. */
  highestForeign = 0
  private readonly own = new RecentTokens()
  private readonly foreign = new RecentTokens()

  get bytes(): number {
    return ENTRY_BYTES * (this.own.size + this.foreign.size)
  }

  /** The recent fencing tokens that this process has seen granted, each with its lease name. */
  get ownEntries(): TokenEntry[] {
    return this.own.entries
  }

  /**
   * The recent fencing tokens that were granted on the other side of a network split, each with its
   * lease name.
   */
  get foreignEntries(): TokenEntry[] {
    return this.foreign.entries
  }

  ownOf(name: string): number {
    return this.own.get(name)
  }

  foreignOf(name: string): number {
    return this.foreign.get(name)
  }

  /**
   * Whether this process has recently learned of a new token for this name from the other side of a
   * network split.
   */
  isNews(now: number, name: string): boolean {
    return now < this.foreign.addedAt(name) + NEWS_MS
  }

  isOvertaken(name: string, token: number): boolean {
    return token < Math.max(this.own.get(name), this.foreign.get(name))
  }

  add(now: number, name: string, token: number): void {
    this.own.add(now, name, token)
  }

  /**
   * Records a token that the other side of a network split has granted. Returns whether it is
   * higher than any such token known for the name.
   */
  addForeign(now: number, name: string, token: number): boolean {
    this.highestForeign = Math.max(this.highestForeign, token)
    return this.foreign.add(now, name, token)
  }

  /**
   * Called when a network split heals and this process joins the other side's epoch (its set of
   * voting processes). That epoch's leader may not know the tokens that our side granted. From its
   * point of view they are foreign, so record our recent tokens as foreign too.
   */
  makeForeign(now: number): void {
    for (const [name, token] of this.own.entries) this.addForeign(now, name, token)
  }

  sweep(now: number): void {
    this.own.sweep(now)
    this.foreign.sweep(now)
  }
}
