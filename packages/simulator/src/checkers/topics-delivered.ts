import type { SimulatedMember } from '../world/member.ts'
import type { TopicWorld } from '../world/topic-member.ts'
import type { TopicRecord } from '../world/topic-record.ts'
import { type Checked, type Checker, stayed } from './checker.ts'

/**
 * Topic delivery: a subscriber gets each publisher's messages in order and once. If a message is
 * missing, a gap is reported before the next message. Messages from before the subscription do not
 * count as missing.
 *
 * In the end, the subscriber has the last message of every publisher that is still running. If a
 * publisher has stopped, the subscriber must have its last message, a gap report, or no message
 * from it at all.
 */
export function topicsDelivered(
  world: Checked & Pick<TopicWorld, 'topicRecords' | 'topicMembers'>,
): Checker {
  const report = (member: SimulatedMember, problem: string | undefined): void => {
    if (problem !== undefined)
      world.violated('topics-delivered', member, `${member.name} ${problem}`)
  }
  return {
    delivered(to, from, number) {
      report(world.members[to.index], problemWith(to.record, from, number))
    },
    finish() {
      const staying = new Map(
        stayed(world).map((member) => [world.topicMembers.get(member.name)?.record, member]),
      )
      for (const from of world.topicRecords) {
        if (from.publishedAt.length === 0) continue
        for (const [to, member] of staying) {
          if (to !== undefined && to !== from)
            report(member, problemAtEnd(to, from, staying.has(from)))
        }
      }
    },
  }
}

function problemWith(to: TopicRecord, from: TopicRecord, number: number): string | undefined {
  const last = to.last.get(from)?.number ?? 0
  if (number === last + 1) return undefined
  if (number <= last) return `got message ${number} of ${from.name} after message ${last}`
  const missingAt = from.publishedAt[number - 2]
  if (missingAt < to.subscribedAt || hadGap(to, from, missingAt)) return undefined
  // With its first message from a publisher, a subscriber reports a gap only if the missed message
  // was published after it subscribed. That is judged by the message's age on the publisher's
  // clock. A jump of that clock can make the message look too old, so we do not demand a gap report
  // then.
  if (last === 0 && missingAt <= from.jumpedAt) return undefined
  return `missed message ${number - 1} of ${from.name}, and no gap was reported`
}

function problemAtEnd(to: TopicRecord, from: TopicRecord, isRunning: boolean): string | undefined {
  const { length } = from.publishedAt
  const last = to.last.get(from)
  if (last?.number === length || from.publishedAt[length - 1] < to.subscribedAt) return undefined
  if (isRunning) return `does not get the messages of ${from.name}, although the faults are over`
  if (last === undefined || hadGap(to, from, last.at)) return undefined
  return `missed the last message of ${from.name}, and no gap was reported`
}

function hadGap(to: TopicRecord, from: TopicRecord, since: number): boolean {
  return (to.gapAt.get(from.name) ?? Number.NEGATIVE_INFINITY) >= since
}
