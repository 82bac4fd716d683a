import type { Member, Memberlist } from '@hearsay/memberlist'
import { KvError } from '../errors.ts'
import { joinUpdates } from './message.ts'

/** Updates that are still being gossiped. Further writes are refused. */
const MAX_GOSSIPED = 2_048
/** Bytes of updates that wait to be sent by stream. Further writes are refused. */
const MAX_STREAMED_BYTES = 64 * 1024 * 1024
const STREAMS = 8
/** How many members get each update directly, in a packet. */
const MAX_TOLD = 256

interface Streamed {
  update: Uint8Array
  /** The members that have yet to be sent this update. */
  readonly due: Set<string>
  /** The members to which this update or an earlier one is on its way. */
  readonly busy: Set<string>
}

/**
 * Sends local writes to the other members.
 *
 * An update that fits into a packet is gossiped, and a newer update of the key replaces an older
 * one. Nobody passes gossip on here, so it reaches only as many members as there are retransmits:
 * three others, or six of a hundred. That is why each update is also sent to every member directly.
 *
 * The example never sends updates that fit into no packet. Here they go to each member by stream.
 * Later updates of the same key wait behind them, so that the last one arrives last. They wait for
 * each member separately, so a frozen member does not hold up the others.
 */
export class Spreader {
  private readonly list: Memberlist
  /** The latest update of each key that goes by stream. */
  private readonly streamed = new Map<string, Streamed>()
  /** How many keys and streams use each update. It counts once in `streamedBytes` while any does. */
  private readonly uses = new WeakMap<Uint8Array, number>()
  private streamedBytes = 0
  private readonly streams = new Set<Promise<void>>()
  /** The latest update of each key that is still being gossiped. */
  private readonly gossiped = new Map<string, Uint8Array>()

  constructor(list: Memberlist) {
    this.list = list
  }

  get peers(): number {
    return this.list.members.length - 1
  }

  /** Call this before you change anything. @throws KvError ERR_KV_OVERLOAD */
  checkLoad(): void {
    const isBusy = this.gossiped.size >= MAX_GOSSIPED || this.streamedBytes >= MAX_STREAMED_BYTES
    if (this.peers === 0 || !isBusy) return
    throw new KvError(
      'ERR_KV_OVERLOAD',
      `${this.gossiped.size} updates wait to be gossiped; nothing changed. Try again in a moment.`,
      { waiting: this.gossiped.size },
    )
  }

  /** Members that join later get the whole state, so nothing needs to wait for them. */
  spread(key: string, update: Uint8Array): void {
    if (this.peers === 0) return
    if (update.length > this.list.packetBudget || this.streamed.has(key)) {
      // Otherwise, gossip would repeat the older value after this one has arrived.
      if (this.gossiped.delete(key)) this.gossip(key, joinUpdates([]))
      this.stream(key, update)
      return
    }
    this.gossip(key, update)
    this.gossiped.set(key, update)
    for (const member of this.others().slice(0, MAX_TOLD)) {
      this.list.send(member, update).catch(() => undefined)
    }
  }

  /**
   * Sends what is still being gossiped in one stream, since packets of a burst get lost and gossip
   * may take minutes. Resolves with whether the member has taken it.
   */
  async handOver(member: string): Promise<boolean> {
    if (this.gossiped.size + this.streams.size === 0) return true
    await Promise.all(this.streams)
    return await this.list.sendReliable(member, joinUpdates(this.gossiped.values())).then(
      () => true,
      () => false,
    )
  }

  others(): Member[] {
    return this.list.members.filter(({ local }) => !local)
  }

  private gossip(key: string, update: Uint8Array): void {
    const { finished } = this.list.broadcast(update, { name: `go-example/${key}` })
    void finished.then(() => {
      if (this.gossiped.get(key) === update) this.gossiped.delete(key)
    })
  }

  private stream(key: string, update: Uint8Array): void {
    const before = this.streamed.get(key)
    this.countUse(update, 1)
    if (before !== undefined) this.countUse(before.update, -1)
    const streamed: Streamed = before ?? { update, due: new Set(), busy: new Set() }
    streamed.update = update
    this.streamed.set(key, streamed)
    for (const { name } of this.others()) streamed.due.add(name)
    for (let count = streamed.busy.size; count < STREAMS; count++) {
      const stream = this.sendDue(key, streamed).finally(() => this.streams.delete(stream))
      this.streams.add(stream)
    }
  }

  private async sendDue(key: string, streamed: Streamed): Promise<void> {
    const { due, busy } = streamed
    for (const member of due) {
      if (busy.has(member)) continue
      due.delete(member)
      busy.add(member)
      const { update } = streamed
      this.countUse(update, 1)
      // If a member cannot be reached, it misses this until it joins again. So it is in the example.
      await this.list.sendReliable(member, update).catch(() => undefined)
      this.countUse(update, -1)
      busy.delete(member)
    }
    if (busy.size === 0 && this.streamed.delete(key)) this.countUse(streamed.update, -1)
  }

  private countUse(update: Uint8Array, change: 1 | -1): void {
    const before = this.uses.get(update) ?? 0
    this.uses.set(update, before + change)
    if (before === 0 || before + change === 0) this.streamedBytes += change * update.length
  }
}
