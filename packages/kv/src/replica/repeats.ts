// A replica repeats requests and announcements until they are answered. On a slow line, the copies
// would queue up faster than the line can carry them. This file decides which ones are left out:
//
// - While the original is on its way, only its sender can know that: `Undelivered`.
// - While the answer is on its way, only the responder can: `unanswered` and `worthAnnouncing`.

import { Buffer } from 'node:buffer'
import type { PendingAnswer, ReplicaCore } from './core.ts'
import type { ReplicaRequest } from './peers.ts'
import type { Write } from './write.ts'

/** A smaller message fits into one packet, so repeating it costs little. */
export const MIN_TRACKED_BYTES = 1_024
/** Repeating a message also costs little beside data of this many times its size. */
const DATA_FACTOR = 8
/** A fast line delivers an answer within this time. */
const SLOW_ANSWER_MS = 2_500

/** Remembers the long messages that are still on their way. */
export class Undelivered {
  private readonly byMember = new Map<string, Set<Uint8Array>>()

  /** Records a message. Returns false if an equal message is already on its way to the member. */
  add(member: string, message: Uint8Array): boolean {
    if (message.length < MIN_TRACKED_BYTES) return true
    const messages = this.byMember.get(member) ?? new Set()
    for (const other of messages) {
      if (other.length === message.length && Buffer.compare(other, message) === 0) return false
    }
    this.byMember.set(member, messages.add(message))
    return true
  }

  /**
   * Records that `data` was sent to the member, and forgets the messages that are much smaller, so
   * that they may be repeated. A member confirms only the announced writes that it already holds.
   * An announcement that left before the data arrives too early, so a copy must follow the data.
   */
  sentData(member: string, data: Uint8Array): void {
    for (const message of this.byMember.get(member) ?? []) {
      if (DATA_FACTOR * message.length <= data.length) this.delete(member, message)
    }
  }

  delete(member: string, message: Uint8Array): void {
    const messages = this.byMember.get(member)
    if (messages?.delete(message) === true && messages.size === 0) this.byMember.delete(member)
  }
}

/** Returns the member's waiting requests, without what our delivered answer has covered. */
export function unanswered(
  core: ReplicaCore,
  waiting: readonly ReplicaRequest[],
  { request, writes }: PendingAnswer,
): readonly ReplicaRequest[] {
  return waiting.flatMap((next): ReplicaRequest[] => {
    if (next.type !== 'fetch') {
      return request.type === next.type && request.request === next.request ? [] : [next]
    }
    const sent = new Set<Write | undefined>(writes)
    const keys = next.keys.filter((key) => !sent.has(core.state.entries.get(key)))
    return keys.length > 0 ? [{ type: 'fetch', keys }] : []
  })
}

/** Leaves out the writes of a slow answer, whose announcements would compete with it for the line. */
export function worthAnnouncing(
  core: ReplicaCore,
  member: string,
  writes: readonly Write[],
): readonly Write[] {
  const slow = core
    .answersUnderWay(member)
    .filter(({ startedAt }) => core.at.now - startedAt > SLOW_ANSWER_MS)
  const underWay = new Set(slow.flatMap((answer) => answer.writes))
  return writes.filter((write) => !underWay.has(write))
}
