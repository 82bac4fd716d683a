// A replica changes its entries in memory first, and stores the changes in batches:
//
//   changed ──▶ take ──▶ encode ──▶ saved     the batch is on disk
//                               └─▶ refused   local writes are undone, and the rest is tried again
//
// Several batches may be in flight, and they finish in order. Our answers and confirmations tell a
// peer which writes we hold. They wait for the batches with those writes, so that no peer relies on a
// write that a crash would undo.
import { Buffer } from 'node:buffer'
import { ByteWriter } from '@hearsay/memberlist/wire'
import { kvLimits } from '../limits.ts'
import { encodeMessage, type KvMessage } from '../wire/message.ts'
import type { StoreMemory } from '../wire/store-memory.ts'
import type { UnfinishedCopy } from '../wire/unfinished-copy.ts'
import { encodeRecord } from '../wire/write.ts'
import type { ReplicaCore } from './core.ts'
import type { SendToken } from './effects.ts'
import { encodeCopy, encodeHistory, encodeStores, encodeTime, type MetaRecord } from './meta.ts'
import type { OwnWrite } from './own-writes.ts'
import type { UnsavedChanges } from './state.ts'

/**
 * The history is the record of the writes received from each writing process (origin). While it has
 * at most this many origins, it is stored with every batch.
 */
const SMALL_HISTORY = 64
/**
 * The history of received writes is stored less often as it grows. Each writing process beyond
 * `SMALL_HISTORY` adds this much to the interval.
 */
const HISTORY_MS_PER_ORIGIN = 10

/** Changes that are stored together. Encode a batch before the replica changes again. */
export interface ReplicaBatch extends UnsavedChanges {
  /** Whether other changes were left unsaved. Such a batch has no number, and releases no message. */
  readonly isPartial?: true
  /** The approximate size of the keys and values. */
  readonly bytes: number
  /**
   * Whether the replica's history (its record of all received writes) is stored with this batch.
   */
  readonly hasHistory: boolean
  /** The state of the first copy, if it has changed. */
  readonly copy: UnfinishedCopy | undefined
  /** The other stores to remember, if they have changed. */
  readonly stores: StoreMemory | undefined
}

export interface EncodedBatch {
  readonly entries: readonly { readonly key: Uint8Array; readonly record: Uint8Array | undefined }[]
  readonly meta: readonly MetaRecord[]
}

interface WaitingMessage {
  readonly member: string
  readonly bytes: Uint8Array
  readonly token: SendToken | undefined
  /** The message is sent once the batch with this number is stored. */
  readonly afterBatch: number
}

/** Tracks the batches that are being stored, and the messages that wait for them. */
export class Batches {
  /** The total size of the batches in flight. */
  waitingBytes = 0
  private readonly core: ReplicaCore
  /** Whether there are changes that are in no batch yet. */
  private hasUnsaved = false
  /**
   * Batches are numbered from 1. The batches after `lastFinished`, up to `lastTaken`, are in
   * flight.
   */
  private lastTaken = 0
  private lastFinished = 0
  /**
   * The size of the changes that the storage failed to write and that will be retried. Undefined
   * while the storage works.
   */
  private refusedBytes: number | undefined
  private historyStoredAt = Number.NEGATIVE_INFINITY
  /** The waiting messages, oldest first. Their number is limited by `kvLimits.waitingMessages`. */
  private readonly messages: WaitingMessage[] = []

  constructor(core: ReplicaCore) {
    this.core = core
  }

  get isOverloaded(): boolean {
    return this.waitingBytes + (this.refusedBytes ?? 0) > kvLimits.waitingBytes
  }

  /** Whether the storage has refused the last batch. */
  get isFailing(): boolean {
    return this.refusedBytes !== undefined
  }

  /** Asks the driver to take a batch, unless that has been requested already. */
  changed(): void {
    if (this.hasUnsaved) return
    this.hasUnsaved = true
    this.core.effects.saveSoon()
  }

  /** Moves all unsaved changes into a new batch. */
  take(): ReplicaBatch {
    const { entries, written } = this.core.state.takeUnsaved()
    const copy = this.core.sources.takeUnsaved()
    const batch = {
      entries,
      written,
      bytes: bytesOf(entries),
      hasHistory: this.takeHistory(),
      copy,
      stores: this.core.touch.takeUnsaved(),
    }
    this.hasUnsaved = false
    this.refusedBytes = undefined
    this.lastTaken++
    this.waitingBytes += batch.bytes
    return batch
  }

  /** Moves the deletes and the local writes into a batch of their own, if there are any. */
  takeDeletes(): ReplicaBatch | undefined {
    const { entries, written } = this.core.state.takeUnsavedDeletes()
    if (entries.size === 0) return undefined
    const bytes = bytesOf(entries)
    this.waitingBytes += bytes
    return {
      entries,
      written,
      bytes,
      isPartial: true,
      hasHistory: false,
      copy: undefined,
      stores: undefined,
    }
  }

  encode({ entries, bytes, hasHistory, copy, stores }: ReplicaBatch): EncodedBatch {
    const { discardedUntil, history } = this.core.state
    const meta = [encodeTime(discardedUntil)]
    if (hasHistory) meta.push(encodeHistory(history))
    if (copy !== undefined) meta.push(encodeCopy(copy))
    if (stores !== undefined) meta.push(encodeStores(stores))
    const writer = new ByteWriter(bytes + 64 * entries.size)
    return {
      entries: [...entries].map(([key, write]) => ({
        key: Buffer.from(key),
        record: write === undefined ? undefined : encodeRecord(write, writer),
      })),
      meta,
    }
  }

  /** Finishes the oldest batch in flight, and sends the messages that waited for it. */
  saved({ bytes, written, isPartial }: ReplicaBatch): void {
    if (!isPartial) this.lastFinished++
    this.waitingBytes -= bytes
    this.core.state.ownWrites.confirm(written)
    this.sendReadyMessages()
  }

  /**
   * Finishes all batches in flight after the storage has refused them. Every local write that is not
   * stored is undone and never sent. All other changes go into the next batch.
   * @returns the writes that were undone
   */
  refused(batches: readonly ReplicaBatch[]): readonly OwnWrite[] {
    const { state, time } = this.core
    this.lastFinished = this.lastTaken
    for (const { bytes } of batches) this.waitingBytes -= bytes
    // The waiting messages may list writes that are about to be undone.
    for (const { token } of this.messages.splice(0)) this.core.dropMessage(token)
    if (batches.some(({ hasHistory }) => hasHistory)) state.history.markUrgent()
    if (batches.some(({ copy }) => copy !== undefined)) this.core.sources.markUnsaved()
    if (batches.some(({ stores }) => stores !== undefined)) this.core.touch.hasUnsaved = true
    const undone = state.rollBack(batches, time)
    this.refusedBytes = bytesOf(state.unsavedEntries)
    this.changed()
    return undone
  }

  /**
   * Sends the message once all changes so far are stored. Use this for replies and confirmations,
   * which tell a peer which writes we hold. The message is dropped if too many are waiting, or if
   * the storage refuses the changes. If the storage is failing already, a reply is sent at once.
   */
  send(member: string, message: KvMessage, token?: SendToken): void {
    const { core, messages } = this
    const bytes = encodeMessage(message)
    const afterBatch = this.lastTaken + (this.hasUnsaved ? 1 : 0)
    // While the storage is failing, a reply need not wait. It normally waits because it may list a
    // local write that a disk failure would undo. But those writes have been undone by now, and new
    // local writes are refused, except for deletes on a full disk. A confirmation must still wait,
    // because it promises that a write is stored.
    const mayGoUnstored = this.isFailing && message.type !== 'confirm'
    const isSettled = core.state.ownWrites.settledNumber === core.state.number
    if (afterBatch <= this.lastFinished || (mayGoUnstored && isSettled))
      core.sendEncoded(member, bytes, token)
    else if (messages.length >= kvLimits.waitingMessages) core.dropMessage(token)
    else messages.push({ member, bytes, token, afterBatch })
  }

  private sendReadyMessages(): void {
    const { core, messages } = this
    const firstWaiting = messages.findIndex(({ afterBatch }) => afterBatch > this.lastFinished)
    const ready = messages.splice(0, firstWaiting < 0 ? messages.length : firstWaiting)
    for (const { member, bytes, token } of ready) core.sendEncoded(member, bytes, token)
  }

  /**
   * Decides whether the new batch stores the history of received writes. A large history is stored
   * less often.
   */
  private takeHistory(): boolean {
    const { at, state } = this.core
    const intervalMs = HISTORY_MS_PER_ORIGIN * (state.history.size - SMALL_HISTORY)
    const isDue = state.history.takeUrgency() || at.now - this.historyStoredAt >= intervalMs
    if (isDue) this.historyStoredAt = at.now
    return isDue
  }
}

function bytesOf(entries: ReplicaBatch['entries']): number {
  let bytes = 0
  for (const [key, write] of entries) bytes += key.length + (write?.valueBytes ?? 0)
  return bytes
}
