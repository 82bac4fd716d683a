import { Buffer } from 'node:buffer'
import type { Readable } from 'node:stream'

/** Reads `count` bytes, or fewer if the peer closes first. Any further bytes stay in the socket. */
export function readFirst(socket: Readable, count: number, done: (bytes: Buffer) => void): void {
  const read = (): void => {
    const bytes: unknown = socket.read(count)
    if (!Buffer.isBuffer(bytes)) return
    socket.off('readable', read)
    done(bytes)
  }
  socket.on('readable', read)
}
