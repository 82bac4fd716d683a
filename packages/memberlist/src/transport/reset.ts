import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** Resets a connection. The sender would mistake a normal close for confirmation of its message. */
export function reset(socket: Duplex & Partial<Pick<Socket, 'resetAndDestroy'>>): void {
  try {
    socket.resetAndDestroy?.()
  } catch {
    // Only a plain TCP socket can be reset.
  }
  socket.destroy()
}
