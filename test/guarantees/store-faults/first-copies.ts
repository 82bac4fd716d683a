import { isCopied } from '../../../packages/kv/src/internal.ts'
import { decodeMessage } from '../../../packages/kv/src/wire/message.ts'
import type { Checker } from './checker.ts'
import type { Member, MemberProcess } from './member.ts'
import type { ClientWrite } from './plan.ts'

const SEARCH_MS = 6_000

interface Copy {
  /** The keys that each other process held when this one started. */
  readonly held: ReadonlyMap<MemberProcess | undefined, readonly string[]>
  /** Those of the keys that belong to a process from which this one has begun to copy. */
  readonly due: Map<string, MemberProcess>
}

/**
 * Checks the promise of `ready()`. A process that starts empty and begins to copy from a peer does
 * not say that it has the cluster's keys while it lacks one of that peer's.
 */
export class FirstCopies {
  private readonly members: readonly Member[]
  private readonly checker: Checker
  private readonly copies = new Map<MemberProcess, Copy>()
  /** For each key, whether no client has deleted it or given it a time to live. */
  private readonly isLasting = new Map<string, boolean>()

  constructor(members: readonly Member[], checker: Checker) {
    this.members = members
    this.checker = checker
  }

  started(process: MemberProcess): void {
    // The last release has no `copyAnswer`. Its processes take part only as sources.
    if (process.version === 'release' || process.driver?.replica.state.entries.size !== 0) return
    const keysOf = (other: MemberProcess | undefined): string[] =>
      [...this.isLasting.keys()].filter(
        (key) => other?.driver?.replica.state.entries.get(key)?.isProvisional === false,
      )
    const others = this.members.map((member) => member.process)
    const held = new Map(others.map((other) => [other, keysOf(other)]))
    process.driver.replica.sources.isWaiting = true
    this.copies.set(process, { held, due: new Map() })
  }

  written({ key, bytes, ttlMs }: ClientWrite): void {
    const isLasting = bytes !== undefined && ttlMs === undefined
    this.isLasting.set(key, isLasting && this.isLasting.get(key) !== false)
  }

  sent(process: MemberProcess, to: Member, bytes: Uint8Array): void {
    const copy = this.copies.get(process)
    const source = to.process
    if (copy === undefined || source === undefined) return
    const decoded = decodeMessage(bytes)
    if ('refusal' in decoded || decoded.message.type !== 'lack') return
    for (const key of copy.held.get(source) ?? []) copy.due.set(key, source)
  }

  afterStep(): void {
    for (const [process, { due }] of this.copies) {
      const { driver, member } = process
      if (!process.isAlive || driver === undefined) {
        this.copies.delete(process)
        continue
      }
      if (!isCopied(driver.copyAnswer({ searchMs: SEARCH_MS, isJoining: false }))) continue
      this.copies.delete(process)
      driver.replica.sources.isWaiting = false
      const { entries } = driver.replica.state
      for (const [key, source] of due) {
        if (!this.isLasting.get(key) || entries.get(key) !== undefined) continue
        if (this.isLateFetch(key, source)) this.checker.excuse(member, 'late fetch')
        else this.checker.report('early', `${member.name} says that it is ready without ${key}`)
      }
    }
  }

  /**
   * Whether the key has ended with the source, which had it from another process and got it only
   * after a survivor had copied all its keys. That survivor stands in for the source.
   */
  private isLateFetch(key: string, source: MemberProcess): boolean {
    const survivors = this.members.flatMap(({ process }) => process?.driver?.replica ?? [])
    if (survivors.some(({ state }) => state.entries.get(key) !== undefined)) return false
    const state = source.driver?.replica.state
    if (source.isAlive || state?.entries.get(key)?.origin.id === state?.self.id) return false
    const { name } = source.member
    return survivors.some(({ sources }) => sources.copied().some((each) => each.name === name))
  }
}
