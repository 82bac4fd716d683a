// A leaving process sends `bye` on its links. It also sends a gossip packet, so that its leases are
// freed even if a link is broken or far behind:
//
// - `hearsay:bye INSTANCE NAME`: no work runs under its leases any more.
// - `hearsay:exit INSTANCE NAME`: such work may continue until the process has ended.
import { type Memberlist, MemberlistError } from '@hearsay/memberlist'
import type { Clock } from '@hearsay/memberlist/internal'
import type { Bye, FromMember } from './messages.ts'

const PACKET = /^hearsay:(bye|exit) (\w{1,40}) (.+)$/s
/** A message whose only purpose is to open a connection. The receiver ignores it. */
const PROBE = Buffer.from('hearsay:probe')
const PROBE_INTERVAL_MS = 100

export function sendBye(list: Memberlist, bye: Bye): void {
  const { name = list.local.name, instanceId, to, isExiting } = bye
  const packet = Buffer.from(`hearsay:${isExiting ? 'exit' : 'bye'} ${instanceId} ${name}`)
  for (const member of to) list.send(member, packet).catch(() => undefined)
}

/**
 * Reports incoming goodbye packets. We do not check that the sender is still a member, since
 * gossip's leave message may have arrived first.
 */
export function reportByes(list: Memberlist, postToNode: (message: FromMember) => void): void {
  list.on('message', ({ bytes }) => {
    const [, kind, instanceId, from] = PACKET.exec(Buffer.from(bytes).toString()) ?? []
    if (instanceId === undefined || from === undefined) return
    postToNode({ type: 'bye', from, instanceId, isExiting: kind === 'exit' })
  })
}

/** Resolves with whether the member's gossip port has refused a connection within the time. */
export async function untilPortCloses(
  list: Memberlist,
  clock: Clock,
  name: string,
  forMs: number,
): Promise<boolean> {
  const member = list.member(name)
  if (member === undefined) return false
  // Probe the member's current address instead of its name, unless the settings require names. A
  // replacement process at another address may take over the name, and we would then probe that
  // process.
  const target = list.settings.requireNodeNames ? name : { host: member.host, port: member.port }
  const since = clock.now()
  while (clock.now() < since + forMs) {
    const error = await list.sendReliable(target, PROBE).catch((error: unknown) => error)
    if (error instanceof MemberlistError) {
      if (error.data['reason'] === 'ECONNREFUSED') return true
      if (error.code === 'ERR_CLOSED') break
    }
    // Back off, because a proxy in front of the port may keep accepting connections after the
    // process has exited.
    const pauseMs = Math.max(PROBE_INTERVAL_MS, (clock.now() - since) / 10)
    await new Promise<void>((resolve) => clock.after(pauseMs, resolve))
  }
  return false
}
