import { type Member, type Memberlist, MemberlistError } from '@hearsay/memberlist'
import { reasonOf } from '@hearsay/memberlist/internal'
import { joinUpdates } from './message.ts'
import { type Batch, Outbox } from './outbox.ts'

/**
 * No further batch is sent while this many bytes are in flight to all members together. A queued
 * update takes memory only once for all members, but each message in flight is a copy.
 */
const SENDING_BYTES = 128 * 1024 * 1024
const RETRY_MS = 200

/** Called when a member may have missed updates, with their number and the reason. */
export type MissedListener = (member: string, updates: number, reason: string) => void

/**
 * Sends updates by stream. Each member has its own outbox, so a frozen member does not delay the
 * others.
 */
export class Streamer {
  private readonly list: Memberlist
  private readonly missed: MissedListener
  /** The outbox of each member, by name. An empty outbox is removed. */
  private readonly outboxes = new Map<string, Outbox>()
  private sendingBytes = 0

  constructor(list: Memberlist, missed: MissedListener) {
    this.list = list
    this.missed = missed
  }

  /**
   * A member that is still receiving updates but whose outbox is full, so that new writes must be
   * refused.
   */
  get bottleneck(): { readonly member: string; readonly waiting: number } | undefined {
    for (const [member, outbox] of this.outboxes) {
      if (outbox.isFull && !this.isStalled(member, outbox)) return { member, waiting: outbox.size }
    }
    return undefined
  }

  /** Whether an update of this key is queued or in flight for any member. */
  has(key: string): boolean {
    for (const outbox of this.outboxes.values()) if (outbox.has(key)) return true
    return false
  }

  add(key: string, update: Uint8Array, members: readonly Member[]): void {
    for (const { name } of members) {
      const outbox = this.outboxes.getOrInsertComputed(name, () => new Outbox())
      const dropped = outbox.isFull && this.isStalled(name, outbox) ? outbox.makeRoom() : 0
      if (dropped > 0) this.missed(name, dropped, 'It is not answering, and its queue is full.')
      outbox.add(key, update)
    }
    this.sendDue()
  }

  /**
   * Resolves once the member's outbox is empty. The result is false if an update has failed or was
   * dropped since the outbox was last empty.
   */
  async flush(member: string): Promise<boolean> {
    return (await this.outboxes.get(member)?.emptied) ?? true
  }

  private isStalled(member: string, outbox: Outbox): boolean {
    return outbox.isFailing || this.list.member(member)?.state !== 'alive'
  }

  private sendDue(): void {
    for (const [member, outbox] of this.outboxes) {
      while (this.sendingBytes < SENDING_BYTES) {
        const batch = outbox.take()
        if (batch === undefined) break
        void this.send(member, outbox, batch)
      }
    }
  }

  private async send(member: string, outbox: Outbox, batch: Batch): Promise<void> {
    this.sendingBytes += batch.bytes
    const failure = await this.deliver(member, joinUpdates(batch.updates.values()))
    this.sendingBytes -= batch.bytes
    outbox.end(batch, failure === undefined)
    if (outbox.size === 0) this.outboxes.delete(member)
    // A member that has left is not reported, because it gets the whole map if it joins again.
    if (failure !== undefined && this.list.member(member)?.state !== 'left') {
      this.missed(member, batch.updates.size, failure)
    }
    this.sendDue()
  }

  /**
   * Sends a message, and resolves with the reason if that fails. Only a message that was never sent
   * is retried. Any other message may have arrived, and a second copy could undo another member's
   * later write.
   */
  private async deliver(member: string, message: Uint8Array): Promise<string | undefined> {
    for (;;) {
      try {
        await this.list.sendReliable(member, message)
        return undefined
      } catch (error) {
        const isUnsent = error instanceof MemberlistError && error.code === 'ERR_OVERLOAD'
        if (!isUnsent) return reasonOf(error)
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    }
  }
}
