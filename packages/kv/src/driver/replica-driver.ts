import type { CancelTimer } from '@hearsay/memberlist/internal'
import { KvError } from '../errors.ts'
import type { ReplicaBatch } from '../replica/batches.ts'
import type { CopyAnswer, Search } from '../replica/copy-machine.ts'
import { ROUND_MS } from '../replica/core.ts'
import type {
  Instant,
  ReplicaEffects,
  ReplicaEvent,
  ReplicaTimer,
  SendToken,
} from '../replica/effects.ts'
import { decodeMeta, type ReplicaMeta } from '../replica/meta.ts'
import type { PeerClaims, ReplicaPeer } from '../replica/peers.ts'
import { MIN_TRACKED_BYTES, Undelivered } from '../replica/repeats.ts'
import { Replica } from '../replica/replica.ts'
import { Restoration } from '../replica/restoration.ts'
import type { Touch } from '../replica/touch.ts'
import type { Write } from '../replica/write.ts'
import type { KvSettings } from '../settings.ts'
import type { Storage, StorageBatch } from '../storage/storage.ts'
import { decodeFormat1Record } from '../wire/format-1.ts'
import { decodeRecord } from '../wire/write.ts'
import { migrate } from './migration.ts'
import { type KvRuntime, systemRuntime } from './runtime.ts'
import { type BatchSource, Saver, type Taken } from './saver.ts'

interface Listener {
  onEvent(event: ReplicaEvent): void
  refusalChanged(refusal: KvError | undefined): void
}

/** The name of the link requests that carry replication messages. Their responses are empty. */
export const MAP_HANDLER = 'hearsay:map'

/**
 * Sends a message to a member. Resolves when the message has been delivered, or with false when the
 * attempt has failed. After a failed attempt, the message may still have arrived.
 */
export type Send = (member: string, message: Uint8Array) => Promise<unknown>

/**
 * Sends a message without waiting for a reply. It stays in order with all other messages to that
 * member.
 */
export type SendOneWay = (member: string, message: Uint8Array) => void

/** Connects a `Replica`, which does no I/O, to a clock, timers, its storage and the network. */
export class ReplicaDriver implements ReplicaEffects, BatchSource<ReplicaBatch> {
  readonly replica: Replica
  readonly saver: Saver<ReplicaBatch>
  readonly runtime: KvRuntime
  /** Receives the events `empty`, to pass them on by gossip. */
  onEmpty: ((isEmpty: boolean) => void) | undefined
  /** If the links can do this, it saves the empty response to most short messages. */
  sendOneWay: SendOneWay | undefined
  /** The links' measure of progress, which `start` sets. See `ReplicaEffects.stalledMs`. */
  stalledMs = (_member: string): number => Number.POSITIVE_INFINITY
  private readonly undelivered = new Undelivered()
  private readonly storage: Storage | undefined
  private sendTo: Send | undefined
  private readonly timers = new Set<CancelTimer>()
  private readonly handovers = new Map<string, ((isComplete: boolean) => void)[]>()
  private closing: Promise<void> | undefined
  private listener: Listener | undefined

  private constructor(
    settings: KvSettings,
    storage: Storage | undefined,
    meta: ReplicaMeta | undefined,
    runtime: KvRuntime,
  ) {
    this.runtime = runtime
    this.storage = storage
    this.saver = new Saver(storage, this, runtime.clock)
    const random = (below: number): number => Math.floor(runtime.random() * below)
    const { hasDisk } = this.saver
    this.replica = new Replica({ settings, effects: this, random, hasDisk }, meta)
    if (this.damage !== undefined) this.damaged()
  }

  /** Creates a driver and loads the stored entries. @throws KvError ERR_KV_STORAGE */
  static async open(
    settings: KvSettings,
    storage: Storage | undefined,
    runtime: KvRuntime = systemRuntime,
  ): Promise<ReplicaDriver> {
    const driver = new ReplicaDriver(settings, storage, storage && readMeta(storage), runtime)
    if (storage !== undefined) await driver.load(storage)
    // The stored history (the record of all received writes) may list writes that were lost when
    // the storage was damaged, so it must be overwritten.
    if (storage?.damage !== undefined) driver.replica.state.markUnsaved()
    await driver.saver.probe()
    return driver
  }

  get isClosed(): boolean {
    return this.closing !== undefined
  }

  get damage(): string | undefined {
    return this.storage?.damage?.text
  }

  listen(listener: Listener): void {
    this.listener = listener
    if (this.saver.refusal !== undefined) listener.refusalChanged(this.saver.refusal)
  }

  instant(): Instant {
    const { clock } = this.runtime
    return { now: clock.now(), wallMs: Math.floor(clock.wallNow()) }
  }

  /** Starts replication under this member name. Call it only once. */
  start(name: string, send: Send, stalledMs = this.stalledMs): void {
    this.stalledMs = stalledMs
    this.sendTo = send
    this.replica.start(this.instant(), name)
  }

  present(member: string, claims?: PeerClaims): void {
    this.replica.memberUp(this.instant(), member, claims)
  }

  absent(member: string): void {
    this.replica.memberDown(this.instant(), member)
  }

  copyAnswer(search?: Search): CopyAnswer {
    return this.replica.copyAnswer(this.instant(), search)
  }

  get touch(): Touch {
    return this.replica.touch
  }

  damaged(): void {
    this.replica.copy.damaged()
  }

  setWaiting(isWaiting: boolean): void {
    this.replica.sources.isWaiting = isWaiting
  }

  isClockChecked(peers: number): boolean {
    return this.replica.clock.isChecked(this.instant(), peers)
  }

  /** Gives up on a member that went away, and on its keys. Returns whether we were missing either. */
  forget(member: string): boolean {
    const wasAwaited = this.replica.sources.dismiss(member)
    if (wasAwaited) this.replica.state.markUnsaved()
    return this.touch.forget(member) || wasAwaited
  }

  heard(member: string, message: Uint8Array): void {
    this.replica.message(this.instant(), member, message)
  }

  /**
   * Transfers our current entries to a member. Resolves with true when the member has them all, and
   * with false if the transfer stalls, the member disappears or the driver closes. A second call
   * for the same member restarts the transfer, and both calls then resolve together.
   */
  handOver(member: string): Promise<boolean> {
    if (this.isClosed) return Promise.resolve(false)
    this.saver.save()
    return new Promise((resolve) => {
      this.handovers.set(member, [...(this.handovers.get(member) ?? []), resolve])
      this.replica.handOver(this.instant(), member)
    })
  }

  /** Stores the unsaved changes and closes the storage. It is safe to call this twice. */
  close(): Promise<void> {
    this.closing ??= this.stop()
    return this.closing
  }

  send(member: string, bytes: Uint8Array, token?: SendToken): void {
    if (token === undefined && !this.undelivered.add(member, bytes)) return
    this.undelivered.sentData(member, bytes)
    const isAwaited = token !== undefined || bytes.length >= MIN_TRACKED_BYTES
    if (this.sendOneWay && !isAwaited && this.isLinkInUse(member)) this.sendOneWay(member, bytes)
    else void this.deliver(member, bytes, token)
  }

  /** Sends all queued pushes to these peers, without waiting for earlier pushes to finish. */
  drain(peers: readonly ReplicaPeer[], send: SendOneWay): void {
    this.replica.pushes.drain(peers, (member, bytes) => {
      this.undelivered.sentData(member, bytes)
      send(member, bytes)
    })
  }

  setTimer(timer: ReplicaTimer, delayMs: number): void {
    if (this.isClosed) return
    const { runtime } = this
    if (timer === 'proposal') {
      runtime.clock.defer(() => {
        if (!this.isClosed) this.replica.timerFired(this.instant(), timer)
      })
      return
    }
    const fire = (): void => {
      this.timers.delete(cancel)
      this.replica.timerFired(this.instant(), timer)
    }
    const shared = timer === 'round' ? runtime.afterAbout?.(delayMs, fire) : undefined
    const cancel = shared ?? runtime.clock.after(delayMs, fire)
    this.timers.add(cancel)
  }

  saveSoon(): void {
    this.saver.soon()
  }

  emit(event: ReplicaEvent): void {
    if (event.type === 'handover') this.endHandover(event.member, event.isComplete)
    if (event.type === 'empty') this.onEmpty?.(event.isEmpty)
    this.listener?.onEvent(event)
  }

  take(): { batch: ReplicaBatch; records: StorageBatch } {
    const { batches } = this.replica
    const batch = batches.take()
    return { batch, records: this.storage === undefined ? {} : batches.encode(batch) }
  }

  takeDeletes(): Taken<ReplicaBatch> | undefined {
    const { batches } = this.replica
    const batch = batches.takeDeletes()
    return batch && { batch, records: batches.encode(batch) }
  }

  saved(batch: ReplicaBatch): void {
    this.replica.saved(this.instant(), batch)
  }

  refused(batches: readonly ReplicaBatch[]): void {
    this.replica.refused(this.instant(), batches)
  }

  refusalChanged(refusal: KvError | undefined): void {
    this.listener?.refusalChanged(refusal)
  }

  /** An idle link may have died unnoticed, and only a request is then sent again on the next one. */
  private isLinkInUse(member: string): boolean {
    const peer = this.isClosed ? undefined : this.replica.peers.get(member)
    return peer?.isHeard === true && this.runtime.clock.now() - peer.activeAt < ROUND_MS
  }

  private endHandover(member: string, isComplete: boolean): void {
    for (const resolve of this.handovers.get(member) ?? []) resolve(isComplete)
    this.handovers.delete(member)
  }

  private async deliver(
    member: string,
    bytes: Uint8Array,
    token: SendToken | undefined,
  ): Promise<void> {
    // The driver does not resend a lost message. The replica repeats unanswered requests, and a
    // member that missed a push finds those writes when it next compares its entries with ours.
    const isDelivered = !this.isClosed && (await this.sendTo?.(member, bytes)) !== false
    this.undelivered.delete(member, bytes)
    if (token === undefined || this.isClosed) return
    this.replica.sendFinished(this.instant(), token, isDelivered)
  }

  private async load(storage: Storage): Promise<void> {
    const restoration = new Restoration(this.replica.state)
    let unreadable = 0
    const toMigrate: Write[][] = []
    for await (const part of storage.load()) {
      const writes: Write[] = []
      const outdated: Write[] = []
      for (const { record } of part) {
        const current = decodeRecord(record)
        const write = current ?? decodeFormat1Record(record)
        if (write === undefined) unreadable++
        else if (current === undefined) outdated.push(write)
        else writes.push(write)
      }
      restoration.add([...writes, ...outdated], this.instant().wallMs)
      if (outdated.length > 0) toMigrate.push(outdated)
    }
    for (const _ of restoration.finish()) {
      await new Promise<void>((resolve) => this.runtime.clock.defer(resolve))
    }
    if (unreadable === 0) return migrate(storage, this.replica.state.history, toMigrate)
    throw new KvError(
      'ERR_KV_STORAGE',
      `${unreadable} stored entries have a format that this version does not know. ` +
        'Start the version that wrote them, or move the data directory away.',
      { unreadable },
    )
  }

  private async stop(): Promise<void> {
    for (const cancel of this.timers) cancel()
    this.timers.clear()
    for (const member of this.handovers.keys()) this.endHandover(member, false)
    this.replica.saveCopy()
    await this.saver.close()
  }
}

/**
 * Reads the replica's metadata, such as its history of received writes. The metadata of a damaged
 * storage is ignored: entries may have been lost, and the history would make them look deleted.
 */
function readMeta(storage: Storage): ReplicaMeta | undefined {
  if (storage.damage !== undefined) return undefined
  const meta = decodeMeta((name) => storage.readMeta(name))
  if (meta !== undefined) return meta
  throw new KvError(
    'ERR_KV_STORAGE',
    'The stored state has a format that this version does not know. ' +
      'Start the version that wrote it, or move the data directory away.',
  )
}
