import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/**
 * Closes a connection with a TCP reset, because the sender would take a normal close as
 * confirmation that its message was read.
 */
export function reset(socket: Duplex & Partial<Pick<Socket, 'resetAndDestroy'>>): void {
  try {
    socket.resetAndDestroy?.()
  } catch {
    // Only a plain TCP socket can be reset. Any other socket is just destroyed.
  }
  socket.destroy()
}
