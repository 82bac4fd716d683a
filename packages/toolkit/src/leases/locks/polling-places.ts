import { Condition } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { LAST_PLACE, PLACE } from '../peers/protocol.ts'

/**
 * The order in which processes poll a coordinator for one lock. Each call takes a numbered place behind
 * all that its process knows of, as in Lamport's bakery, and giving a place up wakes the next. This makes
 * the lock fair and quick; only the store makes it exclusive. A lock without contention announces no place.
 */
export class PollingPlaces {
  /** Is notified when it may be this process's turn. */
  readonly turn: Condition
  /** Is notified whenever a process moves on from its place, this one included. */
  readonly changed: Condition
  /** The lock's work runs in this process, with or without its lease. */
  isWorking = false
  /** How often another process has moved on from its place. */
  moves = 0
  private readonly node: ClusterNode
  private readonly name: string
  /** What the other processes have announced. */
  private readonly places = new Map<string, number>()
  private readonly lastPlaces = new Map<string, number>()
  private place = 0
  /** It is 0 while this process has no call. */
  private lastPlace = 0
  private isHeld = false
  /** `aside`: this process cannot use its turn, so nobody should wait for it. */
  private standing: 'unannounced' | 'announced' | 'aside' = 'unannounced'

  constructor(node: ClusterNode, name: string) {
    this.node = node
    this.name = name
    this.turn = new Condition(node.clock)
    this.changed = new Condition(node.clock)
  }

  get isUnused(): boolean {
    return this.lastPlace === 0 && this.places.size + this.lastPlaces.size === 0
  }

  get isAnnounced(): boolean {
    return this.standing === 'announced'
  }

  /** Whether some process is known to hold the lock, or to be releasing it. */
  get hasHolder(): boolean {
    return (
      this.isHeld || [...this.places].some(([member, place]) => place === 0 && this.answers(member))
    )
  }

  get isFirst(): boolean {
    const { node, place: own } = this
    for (const [member, place] of this.places) {
      const isAhead = place < own || (place === own && member < node.self.name)
      if (isAhead && this.answers(member)) return false
    }
    return true
  }

  /** Returns the place of a new call. Calls share one unless another process came between them. */
  enqueue(): number {
    // Others would otherwise find the lock free between two calls of this process.
    if (this.lastPlace > 0 && this.standing === 'unannounced') this.standing = 'announced'
    const highest = Math.max(0, ...this.places.values(), ...this.lastPlaces.values())
    if (highest >= this.lastPlace) this.lastPlace = highest + 1
    this.publish()
    return this.lastPlace
  }

  /** The call with this place is now the first of this process. */
  advanceTo(place: number): void {
    this.place = place
    this.isHeld = false
    this.publish()
    this.changed.notify()
  }

  announce(): void {
    this.standing = 'announced'
    this.publish()
  }

  /** A holder needs a place only to wake the others with. */
  hold(): void {
    this.isHeld = true
    if (this.places.size > 0) this.announce()
  }

  /** Lets other processes go on, until the next `announce`. */
  stepAside(): void {
    this.isHeld = false
    this.standing = 'aside'
    this.publish()
  }

  /** This process has no more calls. */
  clear(): void {
    this.isHeld = false
    this.lastPlace = 0
    this.standing = 'unannounced'
    this.publish()
  }

  notePlace(member: string, place: number | undefined): void {
    if (this.places.delete(member)) this.moves++
    if (place !== undefined) this.places.set(member, place)
    if (this.isHeld) this.hold()
    else if (this.isFirst) this.turn.notify()
    this.changed.notify()
  }

  noteLastPlace(member: string, place: number | undefined): void {
    if (place === undefined) this.lastPlaces.delete(member)
    else this.lastPlaces.set(member, place)
  }

  /** A process that cannot answer keeps its place, but holds nobody up. */
  private answers(member: string): boolean {
    return this.node.canReach(member) && !this.node.membership.isStuck(member)
  }

  private publish(): void {
    const { node, name, lastPlace, isAnnounced } = this
    // Each turn changes the entry, so that waiters can tell a long queue from one that stands still.
    const place = this.isHeld && this.places.size > 0 ? 0 : this.place
    node.state.set(PLACE + name, isAnnounced ? place : undefined)
    node.state.set(LAST_PLACE + name, isAnnounced && lastPlace > place ? lastPlace : undefined)
  }
}
