import { isCopied } from '../../../packages/kv/src/internal.ts'
import { decodeMessage } from '../../../packages/kv/src/wire/message.ts'
import type { Checker } from './checker.ts'
import type { Member, MemberProcess } from './member.ts'
import type { ClientWrite } from './plan.ts'

const SEARCH_MS = 6_000
/** The limit of a late fetch, as docs/reference/store.md states it. */
const LATE_MS = 10_000

interface Copy {
  /** The keys that each other process held when this one started. */
  readonly held: ReadonlyMap<MemberProcess | undefined, readonly string[]>
  /** Those of the keys that belong to a process from which this one has begun to copy. */
  readonly due: Map<string, { readonly source: MemberProcess; readonly since: number }>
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
  /** When each process got each of its keys. */
  private readonly arrivals = new WeakMap<MemberProcess, Map<string, number>>()

  constructor(members: readonly Member[], checker: Checker) {
    this.members = members
    this.checker = checker
  }

  started(process: MemberProcess): void {
    if (process.driver?.replica.state.entries.size !== 0) return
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
    for (const key of copy.held.get(source) ?? []) {
      if (copy.due.get(key)?.source !== source) copy.due.set(key, { source, since: nowAt(source) })
    }
  }

  afterStep(): void {
    for (const { process } of this.members) if (process !== undefined) this.noteArrivals(process)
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
      for (const [key, { source, since }] of due) {
        if (!this.isLasting.get(key) || entries.get(key) !== undefined) continue
        if (this.isLateFetch(key, source, since)) this.checker.excuse(member, 'late fetch')
        else this.checker.report('early', `${member.name} says that it is ready without ${key}`)
      }
    }
  }

  private noteArrivals(process: MemberProcess): void {
    const arrivals = this.arrivals.get(process) ?? new Map<string, number>()
    this.arrivals.set(process, arrivals)
    for (const key of this.isLasting.keys()) {
      if (!arrivals.has(key) && process.driver?.replica.state.entries.get(key) !== undefined)
        arrivals.set(key, nowAt(process))
    }
  }

  /**
   * Whether the key has ended with the source, which got it from another process just before our
   * copy began. A survivor has copied the source without that key, and stands in for the source.
   */
  private isLateFetch(key: string, source: MemberProcess, copiedSince: number): boolean {
    const survivors = this.members.flatMap(({ process }) => process?.driver?.replica ?? [])
    if (survivors.some(({ state }) => state.entries.get(key) !== undefined)) return false
    const state = source.driver?.replica.state
    if (source.isAlive || state?.entries.get(key)?.origin.id === state?.self.id) return false
    if ((this.arrivals.get(source)?.get(key) ?? -Infinity) < copiedSince - LATE_MS) return false
    const { name } = source.member
    return survivors.some(({ sources }) => sources.copied().some((each) => each.name === name))
  }
}

const nowAt = ({ member }: MemberProcess): number => member.world.scheduler.now
