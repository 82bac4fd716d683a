// Whether a store may speak for its cluster. The model is Galera's primary component: a store is *in
// touch* while the stores that it lists, itself included, outnumber those that it has lost.
//
//   (unknown) ── present ──▶ listed ── failed ──▶ lost ── gossipForgot ──▶ forgotten
//                              ▲                                              │ while in touch
//   (on disk) ── start ──▶ unseen ── present                                  ▼
//                                      `ended` leads from every state to   (unknown)
//
// A failure alone never removes a store, because it may be running on the other side of a cut.
import type { StoreMemory } from '../wire/store-memory.ts'
import { countsForAcks, type PeerClaims } from './peers.ts'

/** The maximum number of stores that are kept on disk, and of absent ones that are kept in memory. */
const MAX_REMEMBERED = 1_024

export interface StoreIdentity {
  readonly name: string
  /** The gossip address, as HOST:PORT. */
  readonly address: string
  readonly claims: PeerClaims
}

interface KnownStore {
  readonly address: string
  /** Whether the store is a program without a disk. Such stores only break a tie. */
  readonly isInMemory: boolean
  readonly state: 'listed' | 'lost' | 'forgotten' | 'unseen'
}

interface TouchAnswer {
  readonly isInTouch: boolean
  /** Whether this store has been in touch since its start, and has now lost exactly half. */
  readonly isTie: boolean
  /** How many other stores are listed. */
  readonly listed: number
  /** The stores that are lost, or have not come back since this store's restart. */
  readonly missing: readonly string[]
}

export class Touch {
  answer: TouchAnswer = { isInTouch: true, isTie: false, listed: 0, missing: [] }
  /** Called after each change of `answer`. */
  readonly listeners = new Set<() => void>()
  /** Whether the known stores have changed since `takeUnsaved`. */
  hasUnsaved = false
  private readonly hasDisk: boolean
  private readonly stored: StoreMemory | undefined
  private readonly stores = new Map<string, KnownStore>()
  /** The part of `stores` that is not listed. A change must not cost a scan of a large cluster. */
  private readonly absent = new Map<string, KnownStore>()
  /** By how many the listed stores outnumber the absent ones: first those that last, then the rest. */
  private readonly leads = [0, 0]
  /** The stores that we knew before our restart, and have not caught up with. */
  private readonly awaited = new Set<string>()
  private self: StoreIdentity | undefined
  private label = ''

  constructor(hasDisk: boolean, stored?: StoreMemory) {
    this.hasDisk = hasDisk
    this.stored = stored
  }

  get isStarted(): boolean {
    return this.self !== undefined
  }

  /** Whether this store has restarted, and others may have written since it stopped. */
  get isRestarting(): boolean {
    return this.awaited.size > 0
  }

  /** Whether a member is a store that counts. A process that only has maps never does. */
  counts(claims: PeerClaims): boolean {
    return claims.answersConditions === true && countsForAcks(this.hasDisk, claims)
  }

  start(self: StoreIdentity, label: string): void {
    this.self = self
    this.label = label
    this.leads[Number(self.claims.isMapInMemory === true)]++
    for (const { name, address } of this.stored?.label === label ? this.stored.stores : []) {
      this.set(name, { address, isInMemory: false, state: 'unseen' })
      this.awaited.add(name)
    }
    this.review()
  }

  /** Reports a live member, with or without a store. */
  present({ name, address, claims }: StoreIdentity): void {
    const isStore = this.counts(claims)
    // A store that is alone may have got a peer's name or port only because it started first.
    const self = isStore ? this.self : undefined
    for (const [other, store] of this.absent) {
      // An unseen store may have newer values on its disk. A process without a store cannot bring
      // those, and may even be that member before it has attached its store.
      if (store.state === 'unseen' && !isStore) continue
      const isTakenByUs = other === self?.name || store.address === self?.address
      if (other !== name && (store.address === address || isTakenByUs)) this.remove(other)
    }
    const known = this.stores.get(name)
    if (isStore) {
      this.hasUnsaved ||= known?.address !== address
      this.set(name, { address, isInMemory: claims.isMapInMemory === true, state: 'listed' })
    } else if (known?.state !== 'unseen') this.remove(name)
    this.review()
  }

  failed(name: string): void {
    this.move(name, 'listed', 'lost')
  }

  gossipForgot(name: string): void {
    this.move(name, 'lost', 'forgotten')
  }

  /** Reports evidence that a member's process has ended, such as its goodbye. */
  ended(name: string): void {
    this.remove(name)
    this.review()
  }

  /** Gives up on a missing store at an operator's word. Returns whether it was missing. */
  forget(name: string): boolean {
    const isMissing = this.answer.missing.includes(name)
    if (isMissing) this.ended(name)
    return isMissing
  }

  /** Ends the wait after a restart, because the stores that we knew are no longer our cluster. */
  forgetUnseen(): void {
    for (const name of this.absentAs('unseen')) this.remove(name)
    this.awaited.clear()
    this.review()
  }

  /**
   * Reports that we have a listed store's keys. If that store is in touch, it speaks for the stores
   * that gossip does not know. A store could otherwise stay outnumbered by hosts that were replaced.
   */
  caughtUp(name: string, isInTouch: boolean): void {
    if (this.stores.get(name)?.state !== 'listed') return
    if (isInTouch) {
      for (const other of this.absentAs('forgotten')) this.remove(other)
      this.forgetUnseen()
    } else if (this.awaited.delete(name)) this.review()
  }

  /** Returns the stores to remember on disk, or undefined if they have not changed. */
  takeUnsaved(): StoreMemory | undefined {
    if (!this.hasUnsaved) return undefined
    this.hasUnsaved = false
    const stores = Array.from(this.stores, ([name, { address }]) => ({ name, address }))
    return { label: this.label, stores: stores.slice(0, MAX_REMEMBERED) }
  }

  private move(name: string, from: KnownStore['state'], to: KnownStore['state']): void {
    const store = this.stores.get(name)
    if (store?.state !== from) return
    this.set(name, { ...store, state: to })
    this.review()
  }

  private remove(name: string): void {
    this.hasUnsaved ||= this.stores.has(name)
    this.set(name, undefined)
    this.awaited.delete(name)
  }

  private set(name: string, store: KnownStore | undefined): void {
    const { absent, leads, stores } = this
    const before = stores.get(name)
    if (before !== undefined) leads[Number(before.isInMemory)] -= voteOf(before)
    stores.delete(name)
    absent.delete(name)
    if (store === undefined) return
    leads[Number(store.isInMemory)] += voteOf(store)
    stores.set(name, store)
    if (store.state !== 'listed') absent.set(name, store)
  }

  private review(): void {
    // A store with a disk ignores programs without one. If those programs could outvote it in their
    // own count, both sides of a cut would be in touch. So they only break a tie.
    const lead = this.leads[0] || this.leads[1]
    const isInTouch = !this.isRestarting && lead > 0
    const forgotten = this.absentAs('forgotten')
    for (const name of isInTouch ? forgotten : forgotten.slice(MAX_REMEMBERED)) this.remove(name)
    this.answer = {
      isInTouch,
      isTie: !this.isRestarting && lead === 0,
      listed: this.stores.size - this.absent.size,
      missing: [...this.absent.keys()].sort(),
    }
    for (const listener of this.listeners) listener()
  }

  private absentAs(wanted: KnownStore['state']): string[] {
    return [...this.absent].flatMap(([name, { state }]) => (state === wanted ? name : []))
  }
}

function voteOf({ state }: KnownStore): number {
  return state === 'listed' ? 1 : -1
}
