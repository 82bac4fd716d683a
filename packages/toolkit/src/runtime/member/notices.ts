// A notice tells a process that it is missing the sender's map writes. It is sent as a gossip
// packet, so that the member's thread can acknowledge it even while the main thread is blocked. The
// notice is `hearsay:notice ID SENDER`, and the acknowledgement is `hearsay:noted ID`.
import type { Memberlist } from '@hearsay/memberlist'
import type { FromMember } from './messages.ts'

const PACKET = /^hearsay:(?:notice (\w{1,40}) (.+)|noted (\w{1,40}))$/s

export function sendNotice(list: Memberlist, to: string, id: string): void {
  send(list, to, `hearsay:notice ${id} ${list.local.name}`)
}

/**
 * Handles incoming notices and acknowledgements. A notice is acknowledged only after it has been
 * posted to the main thread.
 */
export function answerNotices(list: Memberlist, postToNode: (message: FromMember) => void): void {
  list.on('message', ({ bytes }) => {
    const [, id, from, noted] = (PACKET.exec(Buffer.from(bytes).toString()) ?? []) as (
      | string
      | undefined
    )[]
    if (noted !== undefined) postToNode({ type: 'noted', id: noted })
    if (from === undefined || list.member(from) === undefined) return
    postToNode({ type: 'notice', from })
    send(list, from, `hearsay:noted ${id}`)
  })
}

function send(list: Memberlist, to: string, text: string): void {
  // Errors are ignored, because the sender repeats an unacknowledged notice until its deadline.
  list.send(to, Buffer.from(text)).catch(() => undefined)
}
