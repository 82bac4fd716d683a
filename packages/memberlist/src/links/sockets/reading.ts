import { Buffer } from 'node:buffer'
import { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'

const shared = Buffer.allocUnsafeSlow(64 * 1024)

interface WithHandle {
  _handle?: { readonly useUserBuffer?: unknown } | null
}

/**
 * Calls `read` with all that comes, from the next tick on. The bytes are good only during the call.
 * Returns the socket to use from now on. If it is another one, the two close together.
 *
 * Node allocates 64 KiB for every read, however little has come. Its option `onread` avoids that, but
 * a server cannot set it for the sockets that it accepts. So the handle moves to a socket that has it.
 * Node does not document handles, so this is done only where it is tested: on Linux, without TLS.
 */
export function startReading(given: Socket, read: (bytes: Buffer, length: number) => void): Socket {
  const socket = withSharedBuffer(given, read) ?? given
  return socket.on('data', (bytes: Buffer) => read(bytes, bytes.length))
}

function withSharedBuffer(
  socket: Socket & WithHandle,
  read: (bytes: Buffer, length: number) => void,
): Socket | undefined {
  const handle = socket._handle
  if (process.platform !== 'linux' || socket instanceof TLSSocket) return undefined
  if (typeof handle?.useUserBuffer !== 'function') return undefined
  if (!socket.writable || socket.writableLength > 0) return undefined
  const unread: unknown = socket.read()
  socket._handle = null
  const callback = (length: number): boolean => {
    read(shared, length)
    return true
  }
  const options = { handle, allowHalfOpen: false, onread: { buffer: shared, callback } }
  const successor = new Socket(options)
  if (Buffer.isBuffer(unread)) successor.unshift(unread)
  socket.once('close', () => successor.destroy())
  successor.once('close', () => socket.destroy())
  return successor
}
