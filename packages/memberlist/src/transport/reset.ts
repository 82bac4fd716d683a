import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/**
 * Aborts an incoming connection with a TCP reset. The peer would mistake a normal close for a
 * confirmation that we have read its message.
 */
export function reset(socket: Duplex & Partial<Pick<Socket, 'resetAndDestroy'>>): void {
  try {
    socket.resetAndDestroy?.()
  } catch {
    // Only a plain TCP socket can be reset. Any other socket is just destroyed.
  }
  socket.destroy()
}
