import { MemberlistError } from '@hearsay/memberlist'
import { serfLimits } from '../limits.ts'
import { type EventMessage, encodeMessage } from '../wire/messages.ts'
import { type Effects, encodeWithin } from './effects.ts'
import { eventKey, type History } from './lamport.ts'

interface Waiting {
  readonly event: EventMessage
  readonly since: number
}

/**
 * The queue of the user events that this member sends.
 *
 * A Serf member drops an event whose Lamport time is more than 512 ticks behind its clock. Among
 * events of the same size, gossip sends the newest first. So the first events of a burst could
 * become too old before they are sent.
 *
 * To prevent that, an event gets its final Lamport time only when it leaves this queue. It waits
 * here until we have learned the cluster's clock, and until gossip has caught up with our earlier
 * events.
 */
export class SerfOutbox {
  /**
   * How far this member is in joining a cluster. Events are gossiped only in the phase `synced`.
   *
   * - `alone`: it has not tried to join, and no other member has contacted it.
   * - `joining`: it expects a cluster, but does not have the cluster's event clock yet.
   * - `synced`: it has merged a peer's event clock.
   */
  private phase: 'alone' | 'joining' | 'synced' = 'alone'
  private readonly waiting: Waiting[] = []
  /** The Lamport times of our events that are being gossiped, oldest first. */
  private readonly gossiped = new Set<number>()
  private readonly history: History<EventMessage>
  private readonly effects: Effects

  constructor(history: History<EventMessage>, effects: Effects) {
    this.history = history
    this.effects = effects
  }

  /** How many of our events still have to be sent to the cluster. */
  get size(): number {
    return this.phase === 'alone' ? 0 : this.waiting.length + this.gossiped.size
  }

  /**
   * Queues an event, and returns it with a provisional Lamport time. The event gets its final time,
   * which may differ, when it leaves the queue.
   * @throws MemberlistError ERR_TOO_LARGE, ERR_OVERLOAD
   */
  add(now: number, content: Omit<EventMessage, 'type' | 'time'>): EventMessage {
    const { waiting } = this
    const time = this.history.clock.time + waiting.length
    const event: EventMessage = { ...content, type: 'event', time }
    encodeWithin(event, serfLimits.eventBytes)
    if (waiting.length >= serfLimits.waitingEvents) this.makeRoom()
    waiting.push({ event, since: now })
    this.release()
    return event
  }

  /**
   * Called when this member starts to join a cluster. The queued events will be sent to that
   * cluster.
   */
  joining(): void {
    if (this.phase === 'alone') this.phase = 'joining'
  }

  /**
   * Called when another member has contacted this one. If this member never tried to join, its
   * queued events are not gossiped. They only go into the history of recent events, so only members
   * that ask for a replay get them.
   */
  found(): void {
    if (this.phase !== 'alone') return
    while (this.waiting.length > 0) this.takeNext()
    this.phase = 'joining'
  }

  /**
   * Called when our event clock has caught up with a peer's, so that the queued events can be sent.
   */
  synced(now: number): void {
    if (this.phase !== 'synced') {
      const stale = this.waiting.filter(({ since }) => now - since > serfLimits.eventWaitMs)
      this.drop(this.waiting.splice(0, stale.length).length)
    }
    this.phase = 'synced'
    this.release()
  }

  /**
   * Drops all events that are queued or still being gossiped, and counts them as unsent. In the
   * phase `alone` there is no cluster to send them to, so they are not counted.
   */
  close(): void {
    this.drop(this.size)
    this.waiting.length = 0
    this.gossiped.clear()
  }

  release(): void {
    while (this.phase === 'synced' && this.waiting.length > 0) {
      // Without peers, the broadcast would never finish, so the event goes only into the history of
      // recent events. A peer that reconnects later receives that history in a push/pull.
      if (!this.effects.hasPeers()) this.takeNext()
      else if (this.hasRoom) this.gossip(this.takeNext())
      else return
    }
  }

  private get hasRoom(): boolean {
    const { time } = this.history.clock
    const [oldest = time] = this.gossiped
    return time - oldest < serfLimits.gossipedTicks
  }

  private makeRoom(): void {
    if (this.phase === 'synced') {
      throw new MemberlistError(
        'ERR_OVERLOAD',
        `${this.waiting.length} events wait to be gossiped, so this one was not sent. Send more slowly.`,
        { data: { waiting: this.waiting.length } },
      )
    }
    // Until this member has reached a cluster, make room by removing the oldest queued event. The
    // member may stay alone forever, and throwing would then keep all new events from its own
    // listeners.
    if (this.phase === 'alone') this.takeNext()
    else this.drop(this.waiting.splice(0, 1).length)
  }

  private takeNext(): EventMessage {
    const [{ event }] = this.waiting.splice(0, 1)
    const stamped = { ...event, time: this.history.clock.time }
    this.history.add(stamped.time, eventKey(stamped), stamped)
    return stamped
  }

  private gossip(event: EventMessage): void {
    this.gossiped.add(event.time)
    this.effects.broadcast(encodeMessage(event), (isSent) => {
      if (!this.gossiped.delete(event.time)) return
      if (!isSent) this.drop(1)
      this.release()
    })
  }

  private drop(count: number): void {
    if (count > 0) this.effects.dropped('unsent-event', count)
  }
}
