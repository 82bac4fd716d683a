import type { UserMessage } from '../world/application.ts'
import { type Checked, type Checker, stayed } from './checker.ts'

/**
 * User messages: each message reaches every process that was running when it was sent and is still
 * running, provided that the sender or one receiver survived. memberlist alone promises less, so
 * `application.ts` relays messages, and its push/pulls deliver the ones that gossip missed.
 */
export function messagesDelivered(
  world: Checked & { readonly userMessages: readonly UserMessage[] },
): Checker {
  return {
    finish() {
      const members = stayed(world)
      for (const { id, audience, reachedAt, from } of world.userMessages) {
        const meant = members.filter(
          ({ index, processNumber }) => processNumber === audience[index],
        )
        const missed = meant.filter(({ index }) => Number.isNaN(reachedAt[index]))
        if (missed.length === meant.length) continue
        for (const member of missed) {
          const sender = world.members[from].name
          const text = `message ${id} of ${sender} never reached ${member.name}, which kept running`
          world.violated('messages-delivered', member, text)
        }
      }
    },
  }
}
