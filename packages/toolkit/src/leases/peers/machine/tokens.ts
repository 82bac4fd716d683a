import type { TokenEntry } from './messages.ts'

const NEWS_MS = 15_000
const MAX_NAMES = 1_000
const RETENTION_MS = 3_600_000
/** The memory that an entry with a long name takes. */
const ENTRY_BYTES = 400

/** The highest token of each of the names that were granted last. */
class Recent {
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

  /** Returns whether it is news. */
  add(now: number, name: string, token: number): boolean {
    const { tokens } = this
    if (token <= this.get(name)) return false
    tokens.delete(name)
    tokens.set(name, { token, at: now })
    // Dropping many at once is cheaper than one with each grant.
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
 * The tokens of leases that may have ended. Each side of a split grants the same names, and a fenced
 * store takes writes only with the highest token that it has seen, so the sides compare them.
 */
export class Tokens {
  /** The highest token of another lineage. */
  highestForeign = 0
  private readonly own = new Recent()
  private readonly foreign = new Recent()

  get bytes(): number {
    return ENTRY_BYTES * (this.own.size + this.foreign.size)
  }

  /** What this process has seen granted. */
  get ownEntries(): TokenEntry[] {
    return this.own.entries
  }

  /** What another lineage has granted. */
  get foreignEntries(): TokenEntry[] {
    return this.foreign.entries
  }

  ownOf(name: string): number {
    return this.own.get(name)
  }

  foreignOf(name: string): number {
    return this.foreign.get(name)
  }

  /** Whether the foreign token of this name has only just become known. */
  isNews(now: number, name: string): boolean {
    return now < this.foreign.addedAt(name) + NEWS_MS
  }

  isOvertaken(name: string, token: number): boolean {
    return token < Math.max(this.own.get(name), this.foreign.get(name))
  }

  add(now: number, name: string, token: number): void {
    this.own.add(now, name, token)
  }

  /** Returns whether it is news. */
  addForeign(now: number, name: string, token: number): boolean {
    this.highestForeign = Math.max(this.highestForeign, token)
    return this.foreign.add(now, name, token)
  }

  /** This process has left its lineage for another. */
  makeForeign(now: number): void {
    for (const [name, token] of this.own.entries) this.addForeign(now, name, token)
  }

  sweep(now: number): void {
    this.own.sweep(now)
    this.foreign.sweep(now)
  }
}
