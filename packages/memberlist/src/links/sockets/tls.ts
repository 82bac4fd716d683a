import { Buffer } from 'node:buffer'
import { constants, randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import {
  type ConnectionOptions,
  connect,
  createServer,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls'
import { CERTIFIED_NAME, type Certificate } from './certificate.ts'
import { CERTIFICATE } from './handshakes.ts'
import type { Credentials } from './preamble.ts'
import { readFirst } from './read-first.ts'

// TLS 1.3, with fresh keys for each link. Whichever handshake is used, these must hold:
//
// - Each end proves that it has the gossip key and the label that the preamble named.
// - Nothing else is trusted: no authority of the machine, and no session that was opened by another key.
// - The clock plays no part.

const options = {
  minVersion: 'TLSv1.3',
  // By a session ticket somebody could come back whose key was removed.
  secureOptions: constants.SSL_OP_NO_TICKET,
} as const

const NAME_BYTES = 16

/** Gets a name for the connection that only its two ends know, or nothing if the peer is refused. */
type Verdict = (name: string | undefined) => void

interface Handshake {
  readonly dialler: ConnectionOptions
  readonly acceptor: TlsOptions
  dialled(socket: TLSSocket, done: Verdict): void
  accepted(socket: TLSSocket, done: Verdict): void
}

/** Encrypts a connection of ours. */
export function encryptOutgoing(
  socket: Socket,
  credentials: Credentials,
  version: number,
  done: Verdict,
): TLSSocket {
  const handshake = handshakeOf(credentials, version)
  const encrypted = connect({ ...options, ...handshake.dialler, socket })
  encrypted.once('secureConnect', () => handshake.dialled(encrypted, done))
  return encrypted
}

/** Encrypts a connection of a peer, by the key that its preamble has proved. */
export function encryptIncoming(
  socket: Socket,
  credentials: Credentials,
  version: number,
  done: (encrypted: TLSSocket, name: string) => void,
): void {
  const handshake = handshakeOf(credentials, version)
  // For this connection alone, so it needs no look-up of whose key it is.
  const server = createServer({ ...options, ...handshake.acceptor }, (encrypted) => {
    encrypted.on('error', () => undefined)
    handshake.accepted(encrypted, (name) => {
      if (name === undefined) encrypted.destroy()
      else done(encrypted, name)
    })
  })
  // The failed one is closed; whoever is at its other end sees that.
  server.on('tlsClientError', () => socket.destroy())
  server.emit('connection', socket)
}

function handshakeOf(credentials: Credentials, version: number): Handshake {
  return version === CERTIFICATE
    ? byCertificate(credentials.certificate())
    : byPreSharedKey(credentials)
}

function byPreSharedKey({ psk, identity }: Credentials): Handshake {
  // With keys like these OpenSSL refuses suites of SHA-384.
  const both = { ciphers: 'TLS_AES_128_GCM_SHA256:PSK', ca: [] }
  const nameOf = (socket: TLSSocket): string | undefined =>
    socket.destroyed
      ? undefined
      : socket
          .exportKeyingMaterial(NAME_BYTES, 'EXPERIMENTAL hearsay link', Buffer.alloc(0))
          .toString('hex')
  return {
    dialler: {
      ...both,
      pskCallback: () => ({ psk, identity }),
      // A server may answer with a certificate instead of the key. However good it is, it proves nothing.
      checkServerIdentity: () => new Error('a certificate is no proof of the gossip key'),
    },
    acceptor: { ...both, pskCallback: () => psk },
    dialled: (socket, done) => done(socket.isSessionReused() ? nameOf(socket) : undefined),
    accepted: (socket, done) => done(nameOf(socket)),
  }
}

/** Both ends show the same certificate. Deno cannot export a name, so the dialler sends one first. */
function byCertificate({ der, cert, key }: Certificate): Handshake {
  const both = { cert, key, ca: [cert], rejectUnauthorized: true }
  // Deno resumes sessions whatever the options say, and a runtime may add authorities to `ca`. So the
  // certificate itself is compared; in a resumed session it is the one that was first shown.
  const isMember = (socket: TLSSocket): boolean => {
    const shown: unknown = socket.destroyed ? undefined : socket.getPeerCertificate().raw
    return socket.authorized && shown instanceof Uint8Array && der.equals(shown)
  }
  return {
    dialler: { ...both, servername: CERTIFIED_NAME },
    acceptor: { ...both, requestCert: true },
    dialled(socket, done) {
      const name = isMember(socket) ? randomBytes(NAME_BYTES) : undefined
      if (name !== undefined) socket.write(name)
      done(name?.toString('hex'))
    },
    accepted(socket, done) {
      if (!isMember(socket)) done(undefined)
      else readFirst(socket, NAME_BYTES, (name) => done(name.toString('hex')))
    },
  }
}
