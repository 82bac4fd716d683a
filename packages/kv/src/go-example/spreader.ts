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

/**
 * Sends local writes to the other members.
 *
 * An update that fits into a packet is gossiped, and a newer update of the key replaces an older
 * one. Nobody passes gossip on here, so it reaches only as many members as there are retransmits:
 * three others, or six of a hundred. That is why each update is also sent to every member directly.
 *
 * The example never sends updates that fit into no packet. Here they go to each member by stream.
 * Later updates of the same key wait behind them, so that the last one arrives last.
 */
export class Spreader {
  private readonly list: Memberlist
  /** The latest update of each key that goes by stream; `undefined` while it is on its way. */
  private readonly streamed = new Map<string, Uint8Array | undefined>()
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
    const isUnderWay = this.streamed.has(key)
    this.streamedBytes += update.length - (this.streamed.get(key)?.length ?? 0)
    this.streamed.set(key, update)
    if (isUnderWay) return
    const stream = this.streamAll(key).finally(() => this.streams.delete(stream))
    this.streams.add(stream)
  }

  private async streamAll(key: string): Promise<void> {
    for (let update = this.streamed.get(key); update; update = this.streamed.get(key)) {
      this.streamed.set(key, undefined)
      const members = this.others().values()
      await Promise.all(Array.from({ length: STREAMS }, () => this.sendEach(members, update)))
      this.streamedBytes -= update.length
    }
    this.streamed.delete(key)
  }

  private async sendEach(members: Iterable<Member>, update: Uint8Array): Promise<void> {
    for (const member of members) {
      // If a member cannot be reached, it misses this until it joins again. So it is in the example.
      await this.list.sendReliable(member, update).catch(() => undefined)
    }
  }
}
