import { once } from 'node:events'
import { type AddressInfo, createServer, connect as dial, type Socket } from 'node:net'
import { defer } from '../../support/index.ts'
import type { LocalServer } from './local-server.ts'
import { network } from './replicas.ts'

export const atPort = (url: string, port: number) => url.replace(/:\d+\//, `:${port}/`)

/** Like a name in DNS, it leads new connections to the server at `port`, and leaves the old ones. */
export async function nameOf(server: Pick<LocalServer, 'port' | 'url'>) {
  const sockets = new Set<Socket>()
  const name = {
    port: server.port,
    /** How many have been opened. */
    connections: 0,
    /** @param kept how many of the oldest stay open */
    closeConnections: (kept = 0) => {
      for (const socket of [...sockets].slice(kept)) socket.resetAndDestroy()
    },
  }
  const front = createServer((socket) => {
    const onward = dial(name.port, network.gateway)
    name.connections++
    sockets.add(socket.on('close', () => sockets.delete(socket)))
    socket.pipe(onward.on('error', () => socket.destroy()))
    onward.pipe(socket.on('error', () => undefined).on('close', () => onward.destroy()))
  })
  await once(front.listen(0, network.gateway), 'listening')
  defer(() => void front.close())
  // Otherwise MongoDB's driver goes on to the addresses that the replica set lists.
  const direct = server.url.startsWith('mongodb') ? '&directConnection=true&retryWrites=false' : ''
  const url = atPort(server.url, (front.address() as AddressInfo).port) + direct
  return Object.assign(name, { url })
}
