import { Emitter } from './common/emitter.ts'
import type { Lag } from './node/lag.ts'
import type { Membership } from './node/membership.ts'
import { ownerOf, ownersOf } from './node/rendezvous.ts'

// The ids of what a process says about itself in the directory.

/** Its place in the order of joining. Set when `joinCluster` resolves there. */
const PLACE = 'ready'
/** It is about to end, and hands over what it owns. */
const ENDS = 'ends'
export const HANDLES = 'handles:'

export interface RosterSource {
  readonly membership: Membership
  readonly lag: Lag
  readonly minimum: number
  get(member: string, id: string): unknown
  set(id: string, value: unknown): void
}

/** What a process says about itself under one id. */
export interface Said {
  readonly name: string
  readonly value: unknown
  /** Whether it neither hangs nor is about to end. */
  readonly isStaying: boolean
}

/**
 * Decides which processes may own, claim and run things. Frequent answers are cached until
 * something changes.
 */
export class Roster {
  private readonly source: RosterSource
  private readonly listeners: Record<'change' | 'rebalance', Emitter<[]>>
  private readonly able = new Map<string | undefined, readonly string[]>()
  private known: readonly string[] | undefined
  private counted: number | undefined
  private isTelling = false
  private readonly handles = new Set<string>()
  private wasStuck = false
  private lastOwners = ''
  /** It may be so before there is a directory that says it to all. */
  isRetired = false

  constructor(source: RosterSource, failed: (error: unknown) => void) {
    this.source = source
    this.listeners = { change: new Emitter(failed), rebalance: new Emitter(failed) }
    source.lag.changed = () => {
      this.changed()
    }
  }

  /**
   * `rebalance` means that keys may have new owners. Listeners run after the turn of the change.
   */
  on(event: 'change' | 'rebalance', listener: () => unknown): () => void {
    return this.listeners[event].add(listener)
  }

  /** From now on this process may own things. It takes the last place in the order of joining. */
  enter(): void {
    const places = this.present.map((name) => this.placeOf(name)).filter(Number.isFinite)
    this.source.set(PLACE, Math.max(0, ...places) + 1)
    if (this.isRetired) this.retire()
  }

  /** How many processes `joinCluster` has resolved at, this one included. */
  get joined(): number {
    return this.said(PLACE).length
  }

  /** This process is about to end. */
  retire(): void {
    this.isRetired = true
    this.source.set(ENDS, true)
  }

  setHandling(name: string, isHandling: boolean): void {
    if (isHandling) this.handles.add(name)
    else this.handles.delete(name)
    this.source.set(HANDLES + name, isHandling ? true : undefined)
  }

  /** What this process handles. */
  get handling(): readonly string[] {
    return [...this.handles]
  }

  /**
   * The processes that may own something or answer this question. One that is about to end is left
   * out, unless all are. So is this process for a moment after it hung, because others took over
   * what it had.
   */
  candidates(handler: string | undefined): readonly string[] {
    const { lag, membership } = this.source
    if (lag.isStuck !== this.wasStuck) {
      this.wasStuck = lag.isStuck
      this.changed()
    }
    const known = this.able.get(handler)
    if (known !== undefined) return known
    const id = handler === undefined ? PLACE : HANDLES + handler
    const all = this.present.filter((name) => this.source.get(name, id) !== undefined)
    const isAway = (name: string): boolean => this.wasStuck && name === membership.self.name
    const staying = all.filter((name) => !this.ends(name) && !isAway(name))
    const able = staying.length > 0 ? staying : all
    // Names that nobody handles may be any number.
    if (able.length > 0) this.able.set(handler, able)
    return able
  }

  owner(key: string, handler: string | undefined): string | undefined {
    return this.isEnough ? ownerOf(key, this.candidates(handler)) : undefined
  }

  owners(key: string, count: number, handler: string | undefined): readonly string[] {
    return this.isEnough ? ownersOf(key, this.candidates(handler), count) : []
  }

  /** The processes of the application that have joined and do not hang. Agents do not count. */
  get processes(): number {
    this.counted ??= this.present.filter((name) => Number.isFinite(this.placeOf(name))).length
    return this.counted
  }

  get isEnough(): boolean {
    return this.processes >= this.source.minimum
  }

  get minimum(): number {
    return this.source.minimum
  }

  /**
   * All processes with links, in the order of joining. Those that are starting or ending come last.
   */
  get order(): readonly string[] {
    const sorted = this.sorted(this.present)
    return [
      ...sorted.filter((name) => !this.ends(name)),
      ...sorted.filter((name) => this.ends(name)),
    ]
  }

  say(id: string, value: unknown): void {
    this.source.set(id, value)
  }

  /** What all processes say under this id, in the order of joining. Includes those that hang. */
  said(id: string): readonly Said[] {
    const { membership } = this.source
    const all = [membership.self.name, ...Array.from(membership.others, ({ name }) => name)]
    return this.sorted(all).flatMap((name) => {
      const value = this.source.get(name, id)
      const isStaying = !membership.isStuck(name) && !this.ends(name)
      return value === undefined ? [] : { name, value, isStaying }
    })
  }

  /** A member joined or went, or an entry in the directory changed. */
  changed(): void {
    this.able.clear()
    this.known = undefined
    this.counted = undefined
    if (this.isTelling) return
    this.isTelling = true
    setImmediate(() => {
      this.isTelling = false
      // The main thread may have been blocked before there was a member.
      if (!this.source.membership.isOpen) return
      this.listeners.change.emit()
      const owners = this.isEnough ? this.candidates(undefined).join('\n') : ''
      const isOther = owners !== this.lastOwners
      this.lastOwners = owners
      if (isOther) this.listeners.rebalance.emit()
    })
  }

  /** All processes with links that do not hang, this one included. */
  private get present(): readonly string[] {
    const { membership } = this.source
    this.known ??= [
      membership.self.name,
      ...[...membership.others].flatMap(({ name, linkPort, isStuck }) =>
        linkPort > 0 && !isStuck ? name : [],
      ),
    ]
    return this.known
  }

  private sorted(names: readonly string[]): string[] {
    const places = names.map((name) => ({ name, place: this.placeOf(name) }))
    places.sort((one, other) => {
      if (one.place !== other.place) return one.place < other.place ? -1 : 1
      return one.name < other.name ? -1 : 1
    })
    return places.map(({ name }) => name)
  }

  private placeOf(name: string): number {
    const place = this.source.get(name, PLACE)
    return typeof place === 'number' ? place : Number.POSITIVE_INFINITY
  }

  private ends(name: string): boolean {
    return this.source.get(name, ENDS) === true
  }
}
