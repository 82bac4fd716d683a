import type { Memberlist } from '@hearsay/memberlist'
import { MemberHost } from './host.ts'
import type { MemberThread } from './member-thread.ts'
import type { FromMember } from './messages.ts'

/**
 * Runs the gossip member on the main thread, where it can answer its peers only while the
 * application is not blocking the event loop.
 * @param given an existing gossip member that the caller has created itself
 */
export function onThisThread(
  receive: (message: FromMember) => void,
  given?: Memberlist,
): MemberThread {
  const host = new MemberHost(receive, false, given)
  return {
    send: (message) => {
      void host.receive(message)
    },
    // Do nothing, because packets that are sent now would not get out before the process exits.
    leaveNow: () => undefined,
    stop: () => Promise.resolve(),
  }
}
