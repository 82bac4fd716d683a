import type { Memberlist } from '@hearsay/memberlist'
import { MemberHost } from './host.ts'
import type { MemberThread } from './member-thread.ts'
import type { FromMember } from './messages.ts'

/**
 * Runs the member on the application's thread, where it answers only while that is not busy.
 * @param given a member that the application runs itself
 */
export function onThisThread(
  hear: (message: FromMember) => void,
  given?: Memberlist,
): MemberThread {
  const host = new MemberHost(hear, false, given)
  return {
    send: (message) => {
      void host.hear(message)
    },
    // Packets that are sent now would not leave the exiting process.
    leaveNow: () => undefined,
    stop: () => Promise.resolve(),
  }
}
