import type { Alarm } from '../alarm.ts'
import type { LinkLimits } from '../limits.ts'
import type { Subscriber } from './subscriber.ts'
import type { Subscription } from './subscriptions.ts'

interface PendingConfirmation {
  readonly subscription: Subscription
  /**
   * The id of our newest subscription when the wait began. We wait for that id, and not for the
   * subscription's own, so that the list of waits stays sorted by id.
   */
  readonly id: number
  readonly deadline: number
  readonly done: () => void
}

/**
 * Waits until every peer with an open link knows of a subscription. A peer reads frames in order,
 * so its reply to a probe frame confirms all subscriptions that we sent before.
 *
 * We do not wait for a peer without a link. Each new link begins with our list of subscriptions.
 * The peer waits up to `holdUpMs` for that list before it reports its messages as sent.
 */
export class Confirmations {
  private readonly waiting: PendingConfirmation[] = []
  private readonly subscriber: Subscriber
  private readonly alarm: Alarm
  private readonly limits: LinkLimits

  constructor(subscriber: Subscriber, alarm: Alarm, limits: LinkLimits) {
    this.subscriber = subscriber
    this.alarm = alarm
    this.limits = limits
  }

  /**
   * Calls `done`, possibly synchronously, once the subscription is confirmed or the wait times out.
   */
  add(now: number, topic: string, done: () => void): void {
    const { subscriptions } = this.subscriber
    const { confirmMs } = this.limits
    const subscription = subscriptions.get(topic)
    if (subscription === undefined) {
      done()
      return
    }
    // A new subscriber expects only the messages published after the confirmation, so `isAwaited`
    // stops us from reporting earlier ones as missed. A subscription older than `confirmMs` does
    // not get the flag, because its existing listeners must learn of missed messages.
    subscription.isAwaited = now - subscription.since < confirmMs
    this.waiting.push({ subscription, id: subscriptions.lastId, deadline: now + confirmMs, done })
    this.settle(now)
  }

  /** Ends the waits that are confirmed or have timed out. */
  settle(now: number): void {
    const { waiting } = this
    const wantedId = waiting.at(-1)?.id
    if (wantedId === undefined) return
    const confirmedId = this.subscriber.confirm(now, wantedId)
    const open = waiting.findIndex(({ id, deadline }) => id > confirmedId && deadline > now)
    if (open >= 0) this.alarm.fireAfter(now, Math.ceil(waiting[open].deadline - now))
    for (const { subscription, done } of waiting.splice(0, open < 0 ? waiting.length : open)) {
      subscription.isAwaited = false
      done()
    }
  }
}
