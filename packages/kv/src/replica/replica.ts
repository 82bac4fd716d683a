import type { KvSettings } from '../settings.ts'
import { decodeMessage, type KvMessage } from '../wire/message.ts'
import { Batches, type ReplicaBatch } from './batches.ts'
import type { Clock } from './clock.ts'
import { Comparisons } from './comparisons.ts'
import { type Attempt, Conditions } from './conditions.ts'
import { WriteConfirmations } from './confirmations.ts'
import type { CopyAnswer, CopyMachine, Search } from './copy-machine.ts'
import type { CopySources } from './copy-sources.ts'
import { type Counters, ReplicaCore, ROUND_MS, randomId } from './core.ts'
import type { Instant, ReplicaEffects, ReplicaRandom, ReplicaTimer, SendToken } from './effects.ts'
import { announce, isNeeded, ReplicaHandover } from './handover.ts'
import { IncomingWrites } from './inbox.ts'
import { LongAbsence } from './long-absence.ts'
import type { ReplicaMeta } from './meta.ts'
import { type PeerClaims, Peers, ReplicaPeer } from './peers.ts'
import { Pushes } from './pushes.ts'
import { ReplicaResponder } from './responder.ts'
import { Restoration } from './restoration.ts'
import { ReplicaState } from './state.ts'
import { Statuses } from './statuses.ts'
import { ReplicaSync, type SyncGoal, type SyncProgress } from './sync.ts'
import { Touch } from './touch.ts'
import type { Write } from './write.ts'

const EXPIRY_BATCH_SIZE = 2_048
/**
 * How many overdue entries are cleaned up during each local write. A key needs at most two
 * cleanups, one to expire its value and one to forget its tombstone, so this rate keeps up with any
 * writer.
 */
const ENDS_PER_WRITE = 4
/**
 * The minimum delay of the timer that removes expired values. The native store's reads are not
 * affected by the delay, because they check the expiry time themselves.
 */
const MIN_DEADLINE_MS = 20
const MAX_DEADLINE_MS = 60_000
/**
 * When a cut heals, the lost stores return one by one. The first one speaks for the others only
 * after this time, so that conditional writes do not resume without asking them.
 */
const HEALING_MS = 10_000

export interface ReplicaOptions {
  readonly settings: KvSettings
  readonly effects: ReplicaEffects
  readonly random: ReplicaRandom
  readonly hasDisk?: boolean
}

/**
 * One replica of the map: the replication protocol without I/O. Every input is a method call with the
 * current time, and every output goes through `ReplicaEffects`.
 *
 * Each key has one current write, and the write with the later stamp wins. A deleted or expired key
 * leaves a tombstone, which is a write without a value. A local write is stored, and then pushed to
 * the peers. Replicas also compare their hash trees regularly, to repair writes that a push missed.
 * Each write has an origin, which is the process that made it, and a sequence number from that origin.
 *
 *   write       ─┐   ReplicaState                              ┌─▶ send
 *   message     ─┼─▶ Pushes, Comparisons ─▶ IncomingWrites    ─┼─▶ saveSoon ─▶ saved
 *   timerFired  ─┤   Responder, WriteConfirmations, Statuses   ├─▶ setTimer
 *   saved       ─┘                                             └─▶ emit
 */
export class Replica {
  readonly state: ReplicaState
  readonly clock: Clock
  readonly peers: Peers
  readonly batches: Batches
  readonly confirmations: WriteConfirmations
  readonly pushes: Pushes
  readonly counters: Counters
  readonly sources: CopySources
  readonly copy: CopyMachine
  readonly touch: Touch
  private readonly core: ReplicaCore
  private readonly inbox: IncomingWrites
  private readonly conditions: Conditions
  private readonly absence: LongAbsence
  private readonly comparisons: Comparisons
  private readonly responder: ReplicaResponder
  private readonly statuses: Statuses
  private readonly handovers = new Map<ReplicaPeer, ReplicaHandover>()
  private readonly syncs = new Set<ReplicaSync>()
  /**
   * When the pending `deadline` timers will fire, earliest first. Timers cannot be cancelled, so a
   * new one is set only if it will fire before all others. No timer is set for longer than
   * `MAX_DEADLINE_MS`.
   */
  private readonly deadlinesAt: number[] = []
  private saysEmpty = false
  private readonly storedCopy: ReplicaMeta['copy']

  /** @param meta the stored metadata. Pass the stored entries to `restore` afterwards. */
  constructor({ settings, effects, random, hasDisk = false }: ReplicaOptions, meta?: ReplicaMeta) {
    this.peers = new Peers(() => this.core.name)
    this.state = new ReplicaState(
      settings,
      { id: randomId(random), name: '' },
      {
        changed: (type, write, isNewKey = false) => effects.emit({ type, write, isNewKey }),
        unsaved: () => this.batches.changed(),
        full: (isFull) => this.fullChanged(isFull),
      },
    )
    this.touch = new Touch(hasDisk, meta?.stores)
    if (hasDisk) this.touch.listeners.add(() => this.touch.hasUnsaved && this.batches.changed())
    this.core = new ReplicaCore(settings, this.state, this.peers, effects, random, this.touch)
    this.clock = this.core.clock
    this.counters = this.core.counters
    this.sources = this.core.sources
    this.copy = this.core.copy
    this.batches = new Batches(this.core)
    this.confirmations = new WriteConfirmations(this.core, hasDisk)
    this.pushes = new Pushes(this.core, this.confirmations)
    this.inbox = new IncomingWrites(this.core, this.batches)
    this.conditions = new Conditions(this.core, this.batches, this.inbox)
    this.absence = new LongAbsence(this.core)
    this.comparisons = new Comparisons(this.core, this.inbox, this.absence)
    this.responder = new ReplicaResponder(this.core, this.batches, this.confirmations)
    this.statuses = new Statuses(this.core, this.comparisons)
    this.storedCopy = meta?.copy
    if (meta === undefined) return
    this.state.discardedUntil = meta.discardedUntil
    this.state.history.merge(meta.history)
  }

  /** Adds stored writes without a pause. Call this before `start`, as often as needed. */
  restore(at: Instant, writes: Iterable<Write>): void {
    const restoration = new Restoration(this.state)
    restoration.add(writes, at.wallMs)
    Array.from(restoration.finish())
  }

  /** Starts the periodic work. `name` is the local member's name in the cluster. */
  start(at: Instant, name: string): void {
    this.core.name = name
    this.state.self = { id: this.state.self.id, name }
    this.enter(at)
    this.state.startedMs = this.core.time
    this.state.checkLimit()
    if (this.storedCopy !== undefined) this.sources.restore(this.storedCopy)
    this.core.effects.setTimer('round', 1 + this.core.random(ROUND_MS))
    this.armDeadline(MIN_DEADLINE_MS)
  }

  /**
   * Adds a member as a peer, or updates its claims. The driver reports only members that replicate
   * the map.
   */
  memberUp(at: Instant, name: string, claims: PeerClaims = {}): void {
    this.enter(at)
    const known = this.peers.get(name)
    if (known !== undefined) known.claims = claims
    if (name === this.core.name || known !== undefined) return
    const peer = new ReplicaPeer(name, this.pushes.count)
    peer.claims = claims
    peer.activeAt = at.now
    peer.listedAt = at.now
    this.peers.add(peer)
    this.statuses.ask(peer)
    this.confirmations.peerAdded(peer)
  }

  memberDown(at: Instant, name: string): void {
    this.enter(at)
    const peer = this.peers.get(name)
    if (peer === undefined) return
    this.peers.remove(name)
    this.sources.left(peer)
    this.copy.sourceGone()
    this.comparisons.abandon(peer)
    this.handovers.get(peer)?.end(false)
    this.conditions.soon()
    this.confirmations.peerGone(peer)
  }

  /** Says whether this member has the cluster's keys. */
  copyAnswer(at: Instant, search?: Search): CopyAnswer {
    const { clock, peers, sources, state, touch } = this
    // A caller that has waited for the keys must not be refused because one answer is still to come.
    const owesAnswer = ({ isInTouch, isKnownEmpty }: ReplicaPeer): boolean =>
      touch.isRestarting && isInTouch === undefined && !isKnownEmpty
    const evidence = {
      peers: peers.all.map(({ name }) => name),
      awaited: peers.all
        .filter((peer) => sources.awaits(peer) || owesAnswer(peer))
        .map(({ name }) => name),
      ahead: peers.all.filter(({ isAhead }) => isAhead).map(({ name }) => name),
      lost: sources.lostNames,
      idleMs: at.now - this.core.progressAt,
      // A new entry from a member whose clock is behind must not look old.
      oldestEntryAgeMs: clock.earliestTime(at) - state.oldestForeignMs,
      isFull: state.isFull,
    }
    return this.copy.answer(at.now, evidence, search)
  }

  /** Asks for a batch if the state of the first copy has changed, even though no key has. */
  saveCopy(): void {
    if (this.sources.hasUnsaved) this.batches.changed()
  }

  /** Transfers all current entries to a member. A `handover` event reports the outcome. */
  handOver(at: Instant, member: string): void {
    this.enter(at)
    const peer = this.peers.get(member)
    if (peer === undefined) this.core.effects.emit({ type: 'handover', member, isComplete: false })
    else {
      const handover = new ReplicaHandover(this.core, peer, (isComplete) => {
        this.handovers.delete(peer)
        this.core.effects.emit({ type: 'handover', member, isComplete })
      })
      this.handovers.set(peer, handover)
      handover.round()
    }
  }

  /** Starts a `ReplicaSync`, which the caller drives with `stepSync` and must end with `endSync`. */
  beginSync(at: Instant, goal: SyncGoal): ReplicaSync {
    this.enter(at)
    const sync = new ReplicaSync(this.core, this.statuses, this.comparisons, goal)
    this.syncs.add(sync)
    return sync
  }

  stepSync(at: Instant, sync: ReplicaSync): SyncProgress {
    this.enter(at)
    return sync.step()
  }

  endSync(sync: ReplicaSync): void {
    this.syncs.delete(sync)
  }

  /**
   * Announces writes to a member, without their values. The member fetches the writes that it lacks
   * and confirms the others, which causes a `receipt` event. Returns false if none of the writes
   * still needs to be announced.
   */
  announce(at: Instant, member: string, given: Iterable<Write>): boolean {
    this.enter(at)
    const writes = [...given].filter((write) => isNeeded(this.core, write))
    announce(this.core, member, writes)
    return writes.length > 0
  }

  /**
   * Writes a key, or deletes it if `value` is undefined. With `acks` or tracing, `confirmations`
   * tracks the write for a limited time. Each member that confirms it in that time causes a
   * `confirmed` event.
   * @throws KvError ERR_KV_FULL
   */
  write(
    at: Instant,
    key: string,
    value: Uint8Array | undefined,
    options: {
      readonly ttlMs: number
      readonly expiresAt?: number | undefined
      readonly acks: number
      readonly isTraced: boolean
      /** See `Conditions.witnesses`. The event `unconfirmable` says when none of them is left. */
      readonly witnesses?: readonly ReplicaPeer[] | undefined
    },
  ): Write {
    this.enter(at)
    const { acks, isTraced, ttlMs } = options
    const { time } = this.core
    const end = ttlMs > 0 ? time + ttlMs : (options.expiresAt ?? 0)
    const expiresAt = value === undefined ? 0 : Math.ceil(end)
    if (this.isSteady) this.state.endDue(time, ENDS_PER_WRITE)
    // `Clock.stampTime` may follow the clock of the only other member. Do not use it once that
    // member has left, because its clock may have been corrected since we last read it.
    const stampTime = this.peers.all.length > 0 ? this.clock.stampTime(at) : time
    const write = this.state.write(key, value, expiresAt, time, stampTime)
    if (acks > 0 || isTraced) this.confirmations.add(write, acks, isTraced, options.witnesses)
    this.armDeadline(MIN_DEADLINE_MS)
    return write
  }

  /** Runs a conditional write once the other stores have answered. See `Conditions.add`. */
  attempt(at: Instant, attempt: Attempt): void {
    this.enter(at)
    this.conditions.add(attempt)
  }

  /** See `Conditions.witnesses`. */
  witnesses(): ReplicaPeer[] {
    return this.conditions.witnesses()
  }

  /** Gives up a conditional write, and returns the members that it was waiting for. */
  withdraw(at: Instant, attempt: Attempt): string[] {
    this.enter(at)
    return this.conditions.withdraw(attempt)
  }

  /** Whether a write without a condition must wait its turn. See `Conditions.precedes`. */
  mustWait(key: string): boolean {
    return this.conditions.precedes(key)
  }

  /**
   * Whether there is room for the tombstone that a client's delete of this key would leave. Deletes
   * of keys that this member does not have may use only a share of the room. Warns if there is no
   * room.
   */
  admitsDelete(key: string): boolean {
    if (this.state.hasRoomToDelete(key)) return true
    this.core.warn(
      'delete-ignored',
      `The delete of ${JSON.stringify(key)} was ignored: this member does not have the key, and has ` +
        'no room to remember more such deletes. If the key was just written at another member, it ' +
        'stays. Delete fewer keys that do not exist, or give the store more room.',
    )
    return false
  }

  message(at: Instant, from: string, bytes: Uint8Array): void {
    this.enter(at)
    const { counters } = this.core
    counters.messagesReceived++
    counters.bytesReceived += bytes.length
    const decoded = decodeMessage(bytes)
    if ('refusal' in decoded) {
      this.core.refuse(decoded.refusal, from)
      return
    }
    const peer = this.peers.get(from)
    if (peer === undefined) {
      this.core.refuse('unknown-member', from)
      return
    }
    peer.isHeard = true
    peer.activeAt = at.now
    this.receive(peer, decoded.message)
    this.resumeWith(peer)
    this.armDeadline(MIN_DEADLINE_MS)
  }

  timerFired(at: Instant, timer: ReplicaTimer): void {
    this.enter(at)
    switch (timer) {
      case 'round':
        this.core.effects.setTimer('round', ROUND_MS)
        this.state.checkRoom()
        // A loss must end while the peers are present, even if nobody asks until they have gone.
        if (this.copy.hasLoss) this.copyAnswer(at)
        this.saveCopy()
        this.claimEmpty()
        for (const peer of this.peers.all) this.resumeWith(peer)
        this.comparisons.round()
        this.statuses.round()
        this.confirmations.round()
        this.conditions.round()
        for (const handover of this.handovers.values()) handover.round()
        return
      case 'push':
        this.pushes.timerFired()
        return
      case 'proposal':
      case 'retry':
        this.conditions.timerFired(timer)
        return
      case 'deadline':
        this.deadlinesAt.shift()
        this.endDue()
        return
    }
  }

  sendFinished(at: Instant, token: SendToken, isDelivered = true): void {
    this.enter(at)
    const peer = this.peers.get(token.member)
    if (token.kind === 'answer') this.responder.finished(token, isDelivered)
    else if (peer !== undefined) this.pushes.finished(peer)
  }

  /** Reports that a batch is stored. Call this in the order in which the batches were taken. */
  saved(at: Instant, batch: ReplicaBatch): void {
    this.enter(at)
    this.batches.saved(batch)
    if (this.saysEmpty) this.claimEmpty()
    const writes = batch.written.map(({ write }) => write)
    this.confirmations.stored(writes)
    this.pushes.add(writes)
    this.comparisons.mergeHistory()
  }

  /** Reports that the storage has refused these batches. All unstored local writes are undone. */
  refused(at: Instant, batches: readonly ReplicaBatch[]): void {
    this.enter(at)
    for (const { write } of this.batches.refused(batches)) this.confirmations.settled(write)
  }

  /**
   * Sets the current time at the start of a call. If the clock turns out to have been ahead, this
   * also repairs the entries that expired too early.
   */
  private enter(at: Instant): void {
    const { core, state } = this
    core.at = at
    core.clock.watch(at)
    const { time } = core
    if (state.discardedUntil <= time + core.settings.maxSkewMs) return
    state.undoEarlyEnds(core.newOrigin(), time)
  }

  private receive(peer: ReplicaPeer, message: KvMessage): void {
    switch (message.type) {
      case 'status':
        this.statuses.received(peer, message)
        return
      case 'push':
        this.absence.pushed(peer, message)
        this.inbox.pushed(peer, message)
        this.conditions.pushed(message.writes)
        return
      case 'confirm':
        this.confirmations.confirmed(peer, message.digests)
        this.handovers.get(peer)?.confirmed(message.digests)
        for (const sync of this.syncs) sync.confirmed(peer, message.digests)
        this.core.effects.emit({ type: 'receipt', member: peer.name, digests: message.digests })
        return
      case 'compare':
      case 'lack':
      case 'fetch':
        this.responder.answer(peer, message)
        return
      case 'differences':
        this.comparisons.differences(peer, message)
        this.handovers.get(peer)?.differences(message)
        for (const sync of this.syncs) sync.differences(peer, message)
        return
      case 'missing':
        this.comparisons.missing(peer, message)
        return
      case 'propose':
        this.conditions.proposed(peer, message)
        return
      case 'opinion':
        this.conditions.answered(peer, message)
        return
      case 'decline':
        this.confirmations.declined(peer, message.digests)
        return
      case 'deleted':
        this.absence.reported(peer, message)
        return
    }
  }

  /** Tells `Touch` whether we have caught up with this peer. A full store never can. */
  private resumeWith(peer: ReplicaPeer): void {
    const { core, state, touch } = this
    if (touch.answer.isInTouch) {
      peer.isInTouch = undefined
      return
    }
    if (!peer.isCopied && !peer.isKnownEmpty && !state.isFull) return
    if (!touch.isRestarting && core.at.now - peer.listedAt < HEALING_MS) return
    const hasKeys = peer.sum !== 0 || state.entries.total === 0
    touch.caughtUp(peer.name, peer.isInTouch === true && hasKeys)
  }

  /**
   * A peer without a link to us would wait for our keys, so we tell it by gossip if we have none. The
   * claim ends before our first write is acknowledged.
   */
  private claimEmpty(): void {
    const { at, effects } = this.core
    const isUnlinked = (peer: ReplicaPeer): boolean => peer.isUnlinked(at.now)
    const isEmpty = this.state.entries.size === 0 && this.peers.all.some(isUnlinked)
    if (isEmpty !== this.saysEmpty) effects.emit({ type: 'empty', isEmpty })
    this.saysEmpty = isEmpty
  }

  private fullChanged(isFull: boolean): void {
    this.core.effects.emit({ type: 'full', full: isFull })
    if (isFull) return
    for (const peer of this.peers.all) {
      peer.pauseMs = 0
      peer.nextComparisonAt = Number.NEGATIVE_INFINITY
    }
  }

  /**
   * Whether the time has not jumped recently. A jump may be a mistake, so the regular cleanup of
   * expired entries pauses after one (for a minute by default).
   */
  private get isSteady(): boolean {
    const { at, clock, settings } = this.core
    return clock.isSteady(at, settings.tombstoneLifeMs / 1_440)
  }

  private endDue(): void {
    const { core, state, isSteady } = this
    if (isSteady) state.endDue(core.time, EXPIRY_BATCH_SIZE)
    this.armDeadline(isSteady ? MIN_DEADLINE_MS : ROUND_MS)
  }

  private armDeadline(minMs: number): void {
    const { state, core } = this
    const inMs = state.nextDeadline - core.time
    if (inMs === Number.POSITIVE_INFINITY) return
    const delayMs = Math.min(Math.max(inMs, minMs), MAX_DEADLINE_MS)
    const dueAt = core.at.now + delayMs
    const [next = Number.POSITIVE_INFINITY] = this.deadlinesAt
    if (next <= dueAt) return
    this.deadlinesAt.unshift(dueAt)
    core.effects.setTimer('deadline', delayMs)
  }
}
