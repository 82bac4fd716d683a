import { once } from 'node:events'
import { type AddressInfo, createServer, connect as dial, type Socket } from 'node:net'
import { defer } from '../../support/index.ts'
import { network } from './replicas.ts'

/** Relays connections to the server at `port`. It can forget them, or delay the server's replies. */
export async function firewallBefore(port: number) {
  const open = new Set<Socket>()
  const forgotten = new WeakSet<Socket>()
  const relay = createServer({ noDelay: true }, (socket) => {
    const onward = dial({ port, host: network.gateway, noDelay: true })
    let replied: Promise<unknown> = Promise.resolve()
    const reply = (send: () => void) => {
      firewall.replies++
      const due = new Promise((resolve) => setTimeout(resolve, firewall.delayMs))
      replied = Promise.all([replied, due]).then(() => forgotten.has(socket) || send())
    }
    firewall.opened++
    open.add(socket)
    socket.on('data', (data) => forgotten.has(socket) || onward.write(data))
    onward.on('data', (data) => reply(() => socket.write(data)))
    onward.on('close', () => reply(() => socket.end()))
    socket.on('close', () => open.delete(socket) && onward.destroy())
    for (const each of [socket, onward]) each.on('error', () => undefined)
  })
  await once(relay.listen(0, network.gateway), 'listening')
  defer(() => relay.close() && [...open].map((socket) => socket.destroy()))
  const firewall = {
    port: (relay.address() as AddressInfo).port,
    delayMs: 0,
    /** How many connections have been opened. */
    opened: 0,
    /** How many pieces of data the server has sent, including those that are still delayed. */
    replies: 0,
    /** How many connections the client has not closed yet. */
    countOpen: () => open.size,
    /** Silently drops all further data on the open connections. New connections work. */
    forget: () => {
      for (const socket of open) forgotten.add(socket)
    },
  }
  return firewall
}
