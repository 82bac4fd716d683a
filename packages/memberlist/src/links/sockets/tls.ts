import { Buffer } from 'node:buffer'
import { constants } from 'node:crypto'
import type { Socket } from 'node:net'
import { connect, createServer, TLSSocket } from 'node:tls'
import type { LinkSecret } from './preamble.ts'

// TLS 1.3 with a pre-shared key: fresh keys for each link, and no certificates.

const options = {
  minVersion: 'TLSv1.3',
  // With keys like these OpenSSL refuses suites of SHA-384.
  ciphers: 'TLS_AES_128_GCM_SHA256:PSK',
  // By a session ticket somebody could come back whose key was removed.
  secureOptions: constants.SSL_OP_NO_TICKET,
} as const

/** A name for the connection that only its two ends know. Undefined: it is not encrypted, or closed. */
export function secretNameOf(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || socket.destroyed) return undefined
  return socket
    .exportKeyingMaterial(16, 'EXPERIMENTAL hearsay link', Buffer.alloc(0))
    .toString('hex')
}

/** Encrypts a connection of ours. The callback gets undefined when the peer does not have the key. */
export function encryptOutgoing(
  socket: Socket,
  { keyId, psk }: LinkSecret,
  done: (encrypted: TLSSocket | undefined) => void,
): TLSSocket {
  const encrypted = connect({
    ...options,
    socket,
    pskCallback: () => (psk === undefined ? null : { psk, identity: keyId.toString('hex') }),
    // A server may answer with a certificate instead of the key. However good it is, it proves nothing.
    ca: [],
    checkServerIdentity: () => new Error('a certificate is no proof of the gossip key'),
  })
  encrypted.once('secureConnect', () => done(encrypted.isSessionReused() ? encrypted : undefined))
  return encrypted
}

/** Encrypts a connection of a peer, by the key that its preamble has proved. */
export function encryptIncoming(
  socket: Socket,
  { psk }: LinkSecret,
  handshakeMs: number,
  done: (encrypted: TLSSocket) => void,
): void {
  // For this connection alone, so it needs no look-up of whose key it is.
  const server = createServer(
    { ...options, ca: [], handshakeTimeout: handshakeMs, pskCallback: () => psk ?? null },
    done,
  )
  // The failed one is closed; whoever is at its other end sees that.
  server.on('tlsClientError', () => undefined)
  server.emit('connection', socket)
}
