import type { Member, Memberlist } from '@hearsay/memberlist'
import { KvError } from '../errors.ts'
import { joinUpdates } from './message.ts'
import { type MissedListener, Streamer } from './streamer.ts'

/** The maximum number of updates that are being gossiped at once. Further writes are refused. */
const MAX_GOSSIPED = 2_048
/** The maximum number of members that also get a gossiped update directly, in a packet. */
const MAX_DIRECT_MEMBERS = 256

/**
 * Sends local writes to the other members.
 *
 * An update that fits into a packet is gossiped, and a newer update of the key replaces an older
 * one. Receivers do not forward this gossip, so it reaches only as many members as there are
 * retransmits: with the `local` profile, six of a hundred members. That is why each update is also
 * sent directly to the other members, up to `MAX_DIRECT_MEMBERS` of them.
 *
 * The Go example never sends an update that is too large for a packet. This store sends such an
 * update to each member by stream. Later updates of the same key queue behind it, so that they
 * arrive in order.
 */
export class Spreader {
  private readonly list: Memberlist
  private readonly streamer: Streamer
  /** The latest update of each key that is still being gossiped. */
  private readonly gossiped = new Map<string, Uint8Array>()

  constructor(list: Memberlist, missed: MissedListener) {
    this.list = list
    this.streamer = new Streamer(list, missed)
  }

  get peers(): number {
    return this.list.members.length - 1
  }

  /**
   * Throws if too many updates are waiting to be sent. Call this before changing the map.
   * @throws KvError ERR_KV_OVERLOAD
   */
  checkLoad(): void {
    if (this.peers === 0) return
    if (this.gossiped.size >= MAX_GOSSIPED) throw overloaded(this.gossiped.size, 'gossiped')
    const { bottleneck } = this.streamer
    if (bottleneck) throw overloaded(bottleneck.waiting, `sent to ${bottleneck.member}`)
  }

  /**
   * Sends an update to the current members. A member that joins later gets the whole map instead.
   */
  spread(key: string, update: Uint8Array): void {
    if (this.peers === 0) return
    if (update.length > this.list.packetBudget || this.streamer.has(key)) {
      // This update goes by stream, but an older value of the key may still be in the gossip queue.
      // That value could arrive later and overwrite the new one. To cancel it, gossip an empty list
      // of updates under the same key, which replaces it in the queue.
      if (this.gossiped.delete(key)) this.gossip(key, joinUpdates([]))
      this.streamer.add(key, update, this.others())
      return
    }
    this.gossip(key, update)
    this.gossiped.set(key, update)
    for (const member of this.others().slice(0, MAX_DIRECT_MEMBERS)) {
      // A failed packet is ignored, because gossip repeats the update.
      this.list.send(member, update).catch(() => undefined)
    }
  }

  /**
   * Waits until the updates that are queued for the member have been sent. Then it sends all
   * updates that are still being gossiped in one stream, since packets of a burst get lost and
   * gossip may take minutes. Resolves with whether both steps succeeded.
   */
  async handOver(member: string): Promise<boolean> {
    const isStreamed = await this.streamer.flush(member)
    if (this.gossiped.size === 0) return isStreamed
    return await this.list.sendReliable(member, joinUpdates(this.gossiped.values())).then(
      () => isStreamed,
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
}

function overloaded(waiting: number, toBe: string): KvError {
  return new KvError(
    'ERR_KV_OVERLOAD',
    `${waiting} updates wait to be ${toBe}; nothing changed. Try again in a moment.`,
    { waiting },
  )
}
