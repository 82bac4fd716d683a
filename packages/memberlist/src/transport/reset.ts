import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** Drops a peer's connection. A sender would take an orderly end for the receipt of its message. */
export function reset(socket: Duplex & Partial<Pick<Socket, 'resetAndDestroy'>>): void {
  try {
    socket.resetAndDestroy?.()
  } catch {
    // Only a plain TCP socket can be reset.
  }
  socket.destroy()
}
