import { encodeFrame } from '../frame.ts'
import type { Link } from '../link.ts'
import { selectRuns } from './codec.ts'
import type { LogEntry } from './log.ts'
import type { LoggedRun, PeerSubscription } from './topic.ts'

/**
 * Sends a peer those message batches of a log entry that it subscribes to and does not have yet.
 */
export function sendEntry(now: number, link: Link, entry: LogEntry): void {
  const { runs, frame, segment } = entry
  const needed: number[] = []
  for (let index = 0; index < runs.length; index++) {
    const subscription = prepare(now, link, runs[index])
    if (subscription === undefined) continue
    subscription.after = runs[index].last
    needed.push(index)
  }
  if (needed.length === runs.length) {
    link.sendInOrder(now, frame)
    segment.markInUseBy(link)
  } else if (needed.length > 0) link.sendInOrder(now, selectRuns(frame, runs, needed))
}

/**
 * Sends a `position` frame, which tells a subscriber the message number after which its topic
 * continues. If `publishedAt` is given, the frame also has that message's age.
 */
export function sendPosition(
  now: number,
  subscription: PeerSubscription,
  publishedAt: number | undefined,
): void {
  subscription.hasPosition = true
  const position = encodeFrame({
    type: 'position',
    topicId: subscription.topic.id,
    subscriptionId: subscription.id,
    number: subscription.after,
    ageMs: publishedAt === undefined ? undefined : Math.max(0, Math.floor(now - publishedAt)),
  })
  subscription.link.sendInOrder(now, position)
}

/**
 * Returns the peer's subscription if the peer needs this batch of messages. It first sends a
 * `position` frame, if the subscription has not had one yet.
 */
function prepare(now: number, link: Link, run: LoggedRun): PeerSubscription | undefined {
  const subscription = run.topic.subscriptions.get(link)
  if (subscription === undefined || run.last <= subscription.after) return undefined
  if (!subscription.hasPosition) sendPosition(now, subscription, undefined)
  if (!run.topic.isIndependent) link.lastSerial = run.serial
  return subscription
}
