import { Buffer } from 'node:buffer'
import { ByteWriter } from '@hearsay/memberlist/wire'
import { kvLimits } from '../limits.ts'
import { encodeMessage, type KvMessage } from '../wire/message.ts'
import { encodeRecord } from '../wire/write.ts'
import type { ReplicaCore } from './core.ts'
import type { SendToken } from './effects.ts'
import { encodeHistory, encodeTime } from './meta.ts'
import type { OwnWrite } from './own-writes.ts'
import type { Write } from './write.ts'

/** A larger history is not stored with every batch. */
const SMALL_HISTORY = 64

export interface ReplicaBatch {
  /** A key without a write is gone. Encode the batch before you call anything else. */
  readonly entries: ReadonlyMap<string, Write | undefined>
  readonly bytes: number
  readonly written: readonly OwnWrite[]
  readonly hasHistory: boolean
}

export interface EncodedBatch {
  readonly entries: readonly { readonly key: Uint8Array; readonly record: Uint8Array | undefined }[]
  readonly meta: readonly (readonly [name: string, record: Uint8Array])[]
}

/** A message that is sent after this many batches are stored. */
interface Parcel {
  readonly member: string
  readonly bytes: Uint8Array
  readonly token: SendToken | undefined
  readonly afterBatch: number
}

/**
 * Changes on their way to the storage, and messages that wait for them. A message that says that we
 * hold a write is sent only after the write is stored, so that nobody relies on something that a
 * crash would undo.
 */
export class Batches {
  waitingBytes = 0
  private refusedBytes = 0
  private readonly core: ReplicaCore
  private hasUnsaved = false
  private isRefused = false
  private taken = 0
  private stored = 0
  private historyStoredAt = Number.NEGATIVE_INFINITY
  /** In the order in which they are sent. Bound: `limits.waitingMessages`. */
  private parcels: Parcel[] = []

  constructor(core: ReplicaCore) {
    this.core = core
  }

  get isOverloaded(): boolean {
    return this.waitingBytes + this.refusedBytes > kvLimits.waitingBytes
  }

  changed(): void {
    if (this.hasUnsaved) return
    this.hasUnsaved = true
    this.core.effects.saveSoon()
  }

  /**
   * Sends a message that says which writes we hold. While the storage refuses, everything that is
   * not stored came from other members. They may hear of it; only a confirmation has to wait.
   */
  send(member: string, message: KvMessage, token?: SendToken): void {
    const bytes = encodeMessage(message)
    const afterBatch = this.taken + (this.hasUnsaved ? 1 : 0)
    const isFree = this.isRefused && message.type !== 'confirm'
    if (isFree || afterBatch <= this.stored) this.core.hand(member, bytes, token)
    else if (this.parcels.length >= kvLimits.waitingMessages) this.discard(token)
    else this.parcels.push({ member, bytes, token, afterBatch })
  }

  take(): ReplicaBatch {
    const { state, at } = this.core
    const { unsaved: entries, history } = state
    const { written } = state.ownWrites
    const bytes = bytesOf(entries)
    state.unsaved = new Map()
    state.ownWrites.written = []
    this.hasUnsaved = false
    this.isRefused = false
    this.taken++
    this.waitingBytes += bytes
    this.refusedBytes = 0
    const hasHistory =
      history.isUrgent || at.now - this.historyStoredAt >= 10 * (history.size - SMALL_HISTORY)
    history.isUrgent = false
    if (hasHistory) this.historyStoredAt = at.now
    return { entries, bytes, written, hasHistory }
  }

  encode({ entries, bytes, hasHistory }: ReplicaBatch): EncodedBatch {
    const { letGoAt, history } = this.core.state
    const time = encodeTime(letGoAt)
    const writer = new ByteWriter(bytes + 64 * entries.size)
    return {
      entries: [...entries].map(([key, write]) => ({
        key: Buffer.from(key),
        record: write === undefined ? undefined : encodeRecord(write, writer),
      })),
      meta: hasHistory ? [time, encodeHistory(history)] : [time],
    }
  }

  saved({ bytes, written }: ReplicaBatch): void {
    this.stored++
    this.waitingBytes -= bytes
    this.core.state.ownWrites.confirm(written)
    const later = this.parcels.findIndex(({ afterBatch }) => afterBatch > this.stored)
    const ready = this.parcels.splice(0, later < 0 ? this.parcels.length : later)
    for (const { member, bytes: message, token } of ready) this.core.hand(member, message, token)
  }

  /**
   * The storage has refused these batches. Our own writes in them, and later ones, are undone and
   * never sent. Everything else goes into the next batch.
   * @returns the writes that were undone
   */
  refused(batches: readonly ReplicaBatch[]): readonly OwnWrite[] {
    const { state, time } = this.core
    this.isRefused = true
    this.stored = this.taken
    for (const { token } of this.parcels.splice(0)) this.discard(token)
    for (const { entries, bytes, hasHistory } of batches) {
      state.history.isUrgent ||= hasHistory
      this.waitingBytes -= bytes
      for (const key of entries.keys()) state.unsaved.set(key, state.entries.get(key))
    }
    const written = [...batches.flatMap((batch) => batch.written), ...state.ownWrites.written]
    state.ownWrites.written = []
    state.ownWrites.takeBack(written, time)
    this.refusedBytes = bytesOf(state.unsaved)
    this.changed()
    return written
  }

  private discard(token: SendToken | undefined): void {
    if (token !== undefined) this.core.answering.delete(token.member)
  }
}

function bytesOf(entries: ReplicaBatch['entries']): number {
  let bytes = 0
  for (const [key, write] of entries) bytes += key.length + (write?.valueBytes ?? 0)
  return bytes
}
