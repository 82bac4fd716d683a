// A process that leaves says `bye` on its links. It says so by gossip packet too, so that its leases are
// freed at once even if a link is cut or far behind:
//
//     hearsay:bye INSTANCE NAME
import type { Memberlist } from '@hearsay/memberlist'
import type { Bye, FromMember } from './messages.ts'

const PACKET = /^hearsay:bye (\w{1,40}) (.+)$/s

export function sendBye(list: Memberlist, { name = list.local.name, instanceId, to }: Bye): void {
  const packet = Buffer.from(`hearsay:bye ${instanceId} ${name}`)
  for (const member of to) list.send(member, packet).catch(() => undefined)
}

/** The process need not be listed, since gossip's goodbye may come first. */
export function reportByes(list: Memberlist, tell: (message: FromMember) => void): void {
  list.on('message', ({ bytes }) => {
    const [, instanceId, from] = PACKET.exec(Buffer.from(bytes).toString()) ?? []
    if (instanceId !== undefined && from !== undefined) tell({ type: 'bye', from, instanceId })
  })
}
