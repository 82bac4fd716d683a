// A process that leaves says `bye` on its links. It says so by gossip packet too, so that its leases are
// freed at once even if a link is cut or far behind:
//
//     hearsay:bye INSTANCE SENDER
import type { Memberlist } from '@hearsay/memberlist'
import type { Bye, FromMember } from './messages.ts'

const PACKET = /^hearsay:bye (\w{1,40}) (.+)$/s

export function sendBye(list: Memberlist, { instanceId, to }: Bye): void {
  const packet = Buffer.from(`hearsay:bye ${instanceId} ${list.local.name}`)
  for (const name of to) list.send(name, packet).catch(() => undefined)
}

/** The sender need not be listed, since gossip's goodbye may come first. */
export function reportByes(list: Memberlist, tell: (message: FromMember) => void): void {
  list.on('message', ({ bytes }) => {
    const [, instanceId, from] = PACKET.exec(Buffer.from(bytes).toString()) ?? []
    if (instanceId !== undefined && from !== undefined) tell({ type: 'bye', from, instanceId })
  })
}
