import { Buffer } from 'node:buffer'
import { randomBytes } from 'node:crypto'
import type { Delegate, Memberlist, Optional } from '@hearsay/memberlist'
import { calls } from '../calls.generated.ts'
import {
  abortedError,
  checkCondition,
  checkKey,
  checkPrefix,
  checkWriteOptions,
  valueBytes,
} from '../checks.ts'
import { AckWaiters } from '../driver/ack-waiters.ts'
import { ConditionWaiters } from '../driver/condition-waiters.ts'
import { ReplicaDriver } from '../driver/replica-driver.ts'
import { KvError } from '../errors.ts'
import { kvLimits } from '../limits.ts'
import type { ReplicaEvent } from '../replica/effects.ts'
import type { KeyIndex } from '../replica/key-index.ts'
import type { ReplicaPeer } from '../replica/peers.ts'
import type { Replica } from '../replica/replica.ts'
import { versionText, type Write } from '../replica/write.ts'
import { checkSettings, type KvSettings } from '../settings.ts'
import { closingOnFailure } from '../storage/closing-on-failure.ts'
import type { Storage } from '../storage/storage.ts'
import type {
  Entry,
  ForgetResult,
  KeyValueStore,
  KvStats,
  KvStore,
  Spread,
  StoreLinks,
  WriteOptions,
  WriteResult,
} from '../store.ts'
import { Listeners } from '../watching/listeners.ts'
import { type Attachment, attach, replaceStore } from './attachment.ts'
import { BaseStore, type BatchEntry, type BatchResult, type EntryPage } from './base-store.ts'
import { type Handover, noHandover, type Sender } from './departure.ts'
import { entryOf, type PackedEntry, packedEntryOf, sharedEntryOf, WrittenPut } from './entries.ts'
import { outOfTouchRemedy } from './operator-protocol.ts'
import type { StoreCopy } from './readiness.ts'
import type { AttemptOptions } from './updates.ts'

/** The options of `openNativeStore`. */
export interface NativeStoreOptions extends Optional<KvSettings> {
  /**
   * Keeps the keys across restarts. Pass the result of `openStorage`, which the store then closes
   * for you. Default: memory only, so a restarted member starts empty and copies all keys from the
   * others.
   */
  readonly storage?: Storage | undefined
}

/**
 * Opens a store, and loads the keys from its storage. It replicates once you attach it to a member.
 *
 * ```ts
 * const store = await openNativeStore({ maxBytes: 64 * 1024 * 1024 })
 * const list = await Memberlist.create({ secretKey })
 * await store.attach(list)
 * await list.join(['10.0.0.1'])
 * await store.ready()
 * await store.put('greeting', 'hello')
 * ```
 * @throws KvError ERR_KV_OPTION, ERR_KV_STORAGE
 */
export async function openNativeStore(options: NativeStoreOptions = {}): Promise<KvStore> {
  const { storage, ...given } = calls.copy('openNativeStore', options)
  const driver = await closingOnFailure(storage, () => {
    calls.check('openNativeStore', arguments)
    return ReplicaDriver.open(checkSettings(given), storage ?? undefined)
  })
  return new NativeStore(driver, randomBytes(6).toString('hex'))
}

/**
 * Like `store.get`, but a small value may be returned as a Latin-1 string. That saves allocating a
 * buffer if the value is only written to a socket.
 * @throws KvError ERR_KV_KEY
 */
export function getPacked(store: KeyValueStore, key: string): PackedEntry | undefined {
  return store instanceof NativeStore ? store.getPacked(key) : store.get(key)
}

interface PackedPage {
  readonly entries: Pick<PackedEntry, 'key' | 'value' | 'expiresAt'>[]
  readonly next: string | undefined
}

/**
 * Like `store.list`, but includes the values. A small value may be a Latin-1 string.
 * @throws KvError ERR_KV_KEY
 */
export function listPacked(
  store: KeyValueStore,
  prefix: string,
  after: string | undefined,
  max: number,
): PackedPage {
  checkPrefix(prefix)
  if (store instanceof NativeStore) return store.packedPage(prefix, after, max)
  const { entries, next } = store.list({
    prefix,
    after,
    limit: Math.min(max, kvLimits.pageEntries),
  })
  return { entries: entries.flatMap(({ key }) => store.get(key) ?? []), next }
}

/**
 * Like `store.put` for each entry, but cheaper, because the entries share one promise. Each entry is
 * written before the next is taken from `entries`, which must not throw.
 */
export async function putAll(
  store: KeyValueStore,
  entries: Iterable<BatchEntry>,
): Promise<BatchResult> {
  if (store instanceof NativeStore) return await store.putAll(entries)
  const result: BatchResult = { keys: 0, bytes: 0, errors: [] }
  const writes = Array.from(entries, async ({ key, value, expiresAt }) => {
    try {
      await store.put(key, value, expiresAt === undefined ? {} : { expiresAt })
      result.keys++
      result.bytes += value.length
    } catch (error) {
      result.errors.push(error)
    }
  })
  await Promise.all(writes)
  return result
}

/** Throws unless a write may replace this version of its key, which is undefined for no value. */
export type VersionCheck = (version: string | undefined) => void

/**
 * A conditional `put`, or `delete` if there is no value, for the request of one of many clients.
 * `check` runs right before the write, in addition to the condition in the options. Other writes of
 * the key keep no order with this one.
 */
export async function writeIf(
  store: KeyValueStore,
  key: string,
  value: Uint8Array | undefined,
  options: WriteOptions,
  check: VersionCheck,
): Promise<WriteResult> {
  if (store instanceof NativeStore) return await store.writeIf(key, value, options, check)
  const ifVersion = store.get(key)?.version
  check(ifVersion)
  const exact =
    options.ifAbsent === true || ifVersion === undefined ? options : { ifVersion, ...options }
  return await (value === undefined ? store.delete(key, exact) : store.put(key, value, exact))
}

/**
 * Sends the keys to the other members, until the transfers finish or stall. It does
 * nothing for the Go example's store, whose protocol cannot report progress. That store sends its
 * writes when its member leaves.
 */
export async function handOverKeys(store: KeyValueStore): Promise<Handover> {
  return store instanceof NativeStore ? await store.handOver() : noHandover
}

type CheckedWrite = ReturnType<typeof checkWriteOptions> & {
  readonly isConditional?: boolean
  readonly witnesses?: readonly ReplicaPeer[]
}

/**
 * The store that uses hearsay's own replication protocol. It wraps one `Replica`.
 *
 *   put ──▶ Replica ──▶ storage, in batches ──▶ stored: the promise resolves, and the write is sent
 *   get ◀── Replica ◀── writes that other members push, or that we fetch from them
 */
export class NativeStore extends BaseStore implements KvStore {
  readonly wire = 'native'
  readonly delegate: Delegate = {}
  readonly driver: ReplicaDriver
  private readonly replica: Replica
  private readonly ackWaiters: AckWaiters
  private readonly conditionWaiters: ConditionWaiters
  private attachment: Attachment | undefined

  static {
    calls.guard('KvStore', NativeStore.prototype)
  }

  /** @param instanceId a random id of this store, which is part of every watcher's cursor */
  constructor(driver: ReplicaDriver, instanceId: string) {
    super(new Listeners(instanceId), driver.saver, driver.runtime.clock)
    this.driver = driver
    this.replica = driver.replica
    this.ackWaiters = new AckWaiters(driver.runtime.clock)
    this.conditionWaiters = new ConditionWaiters(driver)
    driver.listen({
      onEvent: (event) => this.onEvent(event),
      refusalChanged: (refusal) => this.listeners.refusalChanged(refusal),
    })
    if (driver.damage !== undefined) this.listeners.warn('damaged', driver.damage)
  }

  get(key: string): Entry | undefined {
    checkKey(key)
    const write = this.replica.state.live(key, this.time)
    return write && entryOf(write)
  }

  getPacked(key: string): PackedEntry | undefined {
    checkKey(key)
    const write = this.replica.state.entries.get(key)
    if (write?.hasValue !== true) return undefined
    // Reading the clock is slow, so it is skipped for keys that never expire.
    return write.expiresAt > 0 && write.isOver(this.time) ? undefined : packedEntryOf(write)
  }

  packedPage(prefix: string, after: string | undefined, max: number): PackedPage {
    return this.pageOf({ prefix, after, max }, ({ key, packedValue: value = '', expiresAt }) =>
      expiresAt > 0 ? { key, value, expiresAt } : { key, value },
    )
  }

  putAll(entries: Iterable<BatchEntry>): Promise<BatchResult> {
    return this.writeAll(entries, ({ key, value, expiresAt }) => {
      const bytes = valueBytes(value)
      const checked = this.checkWrite(key, { expiresAt })
      this.replica.write(this.driver.instant(), key, bytes, checked)
    })
  }

  writeIf(
    key: string,
    value: Uint8Array | undefined,
    options: WriteOptions,
    check: VersionCheck,
  ): Promise<WriteResult> {
    return this.counted(() => this.write(key, value && valueBytes(value), options, check))
  }

  async deleteAbsent(key: string, options: WriteOptions): Promise<boolean> {
    const wantsAcks = (options.acks ?? 0) > 0
    if (!this.replica.admitsDelete(key)) {
      if (!wantsAcks) return false
      const text = `This member does not have "${key}", and has no room to record more deletes of such keys. Nothing was changed.`
      throw new KvError('ERR_KV_FULL', text, { key })
    }
    try {
      await this.delete(key, options)
      return true
    } catch (error) {
      if (wantsAcks || !(error instanceof KvError && error.code === 'ERR_KV_STORAGE')) throw error
      this.listeners.warn(
        'delete-ignored',
        `The delete of ${JSON.stringify(key)} was ignored: this member does not have the key, and ` +
          'its disk refuses writes. If another member has the key, delete it there.',
      )
      return false
    }
  }

  spread(version: string): Spread | undefined {
    return this.replica.confirmations.spread(version)
  }

  stats(): KvStats {
    const { batches, clock, counters, peers, state } = this.replica
    const { refused, ...counted } = counters
    const allPeers = peers.all
    return {
      ...this.ownStats,
      ...counted,
      refused: { ...refused },
      keys: state.keyCount,
      bytes: state.bytes,
      maxBytes: state.settings.maxBytes,
      tombstones: state.tombstones,
      full: state.isFull,
      expired: state.expired,
      purged: state.purged,
      dropped: state.dropped,
      waitingBytes: batches.waitingBytes,
      peers: allPeers.length,
      peersAhead: allPeers.filter(({ isAhead }) => isAhead).length,
      origins: state.history.size,
      clockErrorMs: clock.errorMs(this.driver.instant()),
    }
  }

  protected async connect(list: Memberlist, links: StoreLinks | undefined): Promise<Sender> {
    await replaceStore(list, this, this.listeners)
    this.attachment = await attach(this.driver, list, links, this.listeners)
    return {
      isRelayed: true,
      noticesStall: true,
      peers: () => this.replica.peers.all.map(({ name }) => name),
      handOver: (member) => this.driver.handOver(member),
      idle: () => this.conditionWaiters.idle(),
    }
  }

  protected override forgetMember(name: string): Promise<ForgetResult> {
    return this.attachment?.forget(name) ?? super.forgetMember(name)
  }

  get copy(): StoreCopy {
    return this.driver
  }

  protected async stop(): Promise<void> {
    this.conditionWaiters.close()
    await this.attachment?.detach()
    if (this.member?.internal.store === this) this.member.internal.store = undefined
    await this.driver.close()
    this.ackWaiters.close()
  }

  protected page(prefix: string, after: string | undefined, max: number): EntryPage {
    return this.pageOf({ prefix, after, max }, sharedEntryOf)
  }

  private pageOf<Item>(
    range: Parameters<KeyIndex['page']>[0],
    itemOf: (write: Write) => Item,
  ): { entries: Item[]; next: string | undefined } {
    const { state } = this.replica
    const { time } = this
    const page = state.keys?.page(range, (key) => {
      const write = state.live(key, time)
      return write && itemOf(write)
    })
    return page ?? { entries: [], next: undefined }
  }

  protected write(
    key: string,
    value: Uint8Array | undefined,
    options: AttemptOptions,
    checkVersion?: VersionCheck,
  ): Promise<WriteResult> {
    const checked = this.checkWrite(key, options, value === undefined)
    const { ifAbsent, ifVersion, signal } = options
    if (signal?.aborted === true) throw abortedError(key, undefined)
    const isPlain = ifAbsent !== true && ifVersion === undefined && checkVersion === undefined
    if (isPlain && !this.replica.mustWait(key)) return this.writeNow(key, value, checked, signal)
    if (!isPlain) this.checkInTouch(key)
    if (this.conditionWaiters.isFull) throw this.overload(this.conditionWaiters.size)
    // The caller may reuse its buffer while the write waits.
    const copy = value && Buffer.from(value)
    const timeoutMs = options.checkMs ?? checked.timeoutMs
    const hasAcks = options.acks !== undefined
    const [isOrdered, bytes] = [checkVersion === undefined, copy?.length ?? 0]
    const check = (): void => {
      if (!isPlain) this.checkInTouch(key)
      const current = this.replica.state.live(key, this.time)
      const version = current && versionText(current)
      checkVersion?.(version)
      checkCondition(key, version, { ifAbsent, ifVersion })
    }
    const call = { key, ifVersion, isPlain, isOrdered, check, bytes, timeoutMs, signal }
    return this.conditionWaiters.wait(call, () => {
      this.checkKept(value === undefined ? key : undefined)
      const witnesses = isPlain || hasAcks ? [] : this.replica.witnesses()
      const byDefault = witnesses.length > 0 && { acks: 1, witnesses }
      const settled = { ...checked, isConditional: !isPlain, ...byDefault }
      this.checkLoad(settled.acks > 0 || settled.isTraced)
      options.onWrite?.()
      return this.writeNow(key, copy, settled, signal)
    })
  }

  private checkInTouch(key: string): void {
    const { isInTouch, missing } = this.replica.touch.answer
    if (isInTouch) return
    const text = `This store is out of touch with the others, so it cannot check the condition on "${key}". Nothing was written.`
    const inProgram = missing.length > 0 ? ' A program can call store.forget(name).' : ''
    const message = `${text} ${outOfTouchRemedy(missing)}${inProgram}`
    throw new KvError('ERR_KV_INCOMPLETE', message, { key, missing: [...missing] })
  }

  /** Changes the key before it returns. The promise waits for the disk, and for `acks`. */
  private async writeNow(
    key: string,
    value: Uint8Array | undefined,
    checked: CheckedWrite,
    signal: AbortSignal | undefined,
  ): Promise<WriteResult> {
    const { acks, isConditional, isTraced, timeoutMs } = checked
    const at = this.driver.instant()
    const current = this.replica.state.live(key, this.replica.clock.time(at))
    const write = this.replica.write(at, key, value, checked)
    const version = versionText(write)
    const acked =
      acks > 0 ? this.ackWaiters.wait(write, acks, timeoutMs, signal, isConditional) : undefined
    await this.stored()
    const { outcome, holders } = (await acked) ?? {
      outcome: 'enough',
      holders: isTraced ? this.replica.confirmations.holders(write) : [],
    }
    this.replica.confirmations.settled(write)
    if (outcome === 'aborted') throw abortedError(key, version)
    if (outcome === 'closed') {
      const text = 'The store was closed before enough members confirmed the write.'
      throw new KvError('ERR_KV_CLOSED', text, { key, version, holders })
    }
    if (outcome === 'timeout') {
      const text = `"${key}" was written and is being replicated, but ${this.shortfall(checked, holders)}`
      throw new KvError('ERR_KV_ACKS', text, { key, version, acks, holders })
    }
    return { version, existed: current !== undefined, holders }
  }

  /** Ends the sentence about a write whose confirmations did not come in time. */
  private shortfall(
    { acks, timeoutMs, witnesses }: CheckedWrite,
    holders: readonly string[],
  ): string {
    if (witnesses !== undefined || holders.length >= acks) {
      return `no other store confirmed it in time (timeout: ${timeoutMs} ms), so another write on the same version may replace it. Read the key before you repeat the write.`
    }
    const who = holders.length === 0 ? 'none' : holders.join(', ')
    const text = `got ${holders.length} of the ${acks} requested confirmations within ${timeoutMs} ms: ${who}.`
    const { all } = this.replica.peers
    const peers = all.filter(this.replica.confirmations.countsForAcks).length
    if (peers >= acks) return text
    const present = `${peers} other ${peers === 1 ? 'member' : 'members'} with a store`
    const others = peers < all.length ? ' (programs without a disk do not count)' : ''
    return `${text} This member sees ${present}${others}, which is too few.`
  }

  /** Throws unless the store can accept this write now. Returns the options with their defaults. */
  private checkWrite(
    key: string,
    options: WriteOptions,
    isDelete = false,
  ): ReturnType<typeof checkWriteOptions> {
    checkKey(key)
    const checked = checkWriteOptions(options)
    this.checkWritable(isDelete ? key : undefined)
    this.checkLoad(checked.acks > 0 || checked.isTraced)
    return checked
  }

  private checkLoad(isAsked: boolean): void {
    const waiting = this.waitingWrites
    const { batches, confirmations } = this.replica
    const isOver = waiting >= kvLimits.waitingWrites || batches.waitingBytes > kvLimits.waitingBytes
    if (isOver || (isAsked && confirmations.isFull)) throw this.overload(waiting)
  }

  private overload(waiting: number): KvError {
    this.listeners.warn(
      'overload',
      `${waiting} writes wait to be stored, so further ones are refused. Write more slowly.`,
    )
    return new KvError(
      'ERR_KV_OVERLOAD',
      `${waiting} writes wait to be stored or acknowledged; nothing changed. Try again in a moment.`,
      { waiting },
    )
  }

  private get time(): number {
    return this.replica.clock.time(this.driver.instant())
  }

  private onEvent(event: ReplicaEvent): void {
    switch (event.type) {
      case 'put':
        this.listeners.changed(new WrittenPut(event.write))
        return
      case 'delete':
      case 'expire': {
        const { key, version, origin } = packedEntryOf(event.write)
        this.listeners.changed({ type: event.type, key, version, origin })
        return
      }
      case 'refused':
        this.refused(event)
        return
      case 'dropped':
        this.listeners.enqueue('dropped', {
          member: event.member,
          entries: event.writes.map(entryOf),
        })
        return
      case 'full':
        this.fullChanged(event.full)
        return
      case 'warning':
        this.listeners.warn(event.warning.code, event.warning.text)
        return
      case 'confirmed':
        this.ackWaiters.confirmed(event.write, event.member)
        return
      case 'unconfirmable':
        this.ackWaiters.end(event.write, event.isInTouch ? 'enough' : 'timeout')
        return
      case 'spread':
        this.listeners.enqueue('spread', event.spread)
        return
      case 'empty':
      case 'receipt':
      case 'handover':
        return
    }
  }

  private refused({ reason, member }: Extract<ReplicaEvent, { type: 'refused' }>): void {
    if (reason === 'clock') {
      this.listeners.warn(
        'clock',
        `${member} sent a write that is stamped more than ten years ahead. The write was refused. ` +
          'Check the clocks of all members.',
      )
    }
    if (reason === 'malformed' || reason === 'version') {
      const from = member === '' ? 'A member' : member
      this.listeners.warn(
        'malformed',
        `${from} sent a message that is malformed, or uses another version of the store's protocol.`,
      )
    }
  }

  private fullChanged(full: boolean): void {
    const { bytes, settings } = this.replica.state
    const { maxBytes } = settings
    this.listeners.enqueue('full', { full, bytes, maxBytes })
    if (!full) return
    this.listeners.warn(
      'full',
      `The store is full at ${maxBytes} bytes and refuses writes, its own and others'. ` +
        'Delete large keys, or raise its size limit.',
    )
  }
}
