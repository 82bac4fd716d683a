// Helpers for joining another program's cluster. A member needs an address that all other members
// can reach, and has to relay their gossip.
import { createHash } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import type { Memberlist } from '@hearsay/memberlist'

const REMEMBERED_MESSAGES = 10_000

/**
 * Joins a cluster from the local address that routes to it, unless `bind` gives an address.
 * @param open creates the member on that address
 */
export async function joinAsGuest(
  peer: string,
  bind: string | undefined,
  open: (host: string) => Promise<Memberlist>,
): Promise<Memberlist> {
  const list = await open(bind ?? (await addressTowards(peer)))
  try {
    await list.join([peer])
  } catch (error) {
    await list.shutdown()
    throw error
  }
  const remote = list.members.find(({ host }) => !isLoopback(host))
  if (bind !== undefined || !isLoopback(list.local.host) || remote === undefined) return list
  // The peer runs on this machine, but its cluster spans others, which cannot reach loopback.
  await list.close()
  const host = remote.host.includes(':') ? `[${remote.host}]` : remote.host
  return await joinAsGuest(`${host}:${remote.port}`, undefined, open)
}

/**
 * Calls the listener once for each message, however often it arrives. A member gossips a message to
 * a few others and relies on them to pass it on, so the listener must do that.
 */
export function onNewMessage(list: Memberlist, listener: (bytes: Uint8Array) => void): void {
  const seen = new Set<string>()
  list.on('message', ({ bytes }) => {
    const hash = createHash('sha256').update(bytes).digest('base64')
    if (seen.has(hash)) return
    const [oldest] = seen.add(hash)
    if (seen.size > REMEMBERED_MESSAGES) seen.delete(oldest)
    listener(bytes)
  })
}

/** Connecting a UDP socket sends nothing, but makes the system choose its source address. */
async function addressTowards(peer: string): Promise<string> {
  const name = new URL(`udp://${peer}`).hostname.replace(/^\[|\]$/g, '')
  const { address, family } = await lookup(name)
  const socket = createSocket(family === 6 ? 'udp6' : 'udp4')
  try {
    socket.connect(9, address)
    await once(socket, 'connect')
    return socket.address().address
  } finally {
    socket.close()
  }
}

function isLoopback(host: string): boolean {
  return host.startsWith('127.') || host === '::1'
}
