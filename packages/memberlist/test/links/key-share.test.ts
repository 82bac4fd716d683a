import { Buffer } from 'node:buffer'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import * as tls from 'node:tls'
import { expect, it, onTestFinished } from 'vitest'
import { CERTIFICATE, PRE_SHARED_KEY } from '../../src/links/sockets/handshakes.ts'
import { linkSecret } from '../../src/links/sockets/preamble.ts'
import { encryptIncoming, encryptOutgoing } from '../../src/links/sockets/tls.ts'

const { credentials } = linkSecret(Buffer.alloc(32, 1), Buffer.from('shop'))
/** An ML-KEM key share alone has over 1,000 bytes. */
const SMALL_BYTES = 500

/** Returns the bytes that each side has sent when both have finished the handshake. */
async function handshake(version: number, dial: (socket, done) => tls.TLSSocket) {
  const accepted = Promise.withResolvers<tls.TLSSocket>()
  const server = createServer((socket) =>
    encryptIncoming(socket, credentials, version, accepted.resolve),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const socket = connect(server.address().port, '127.0.0.1')
  await once(socket, 'connect')
  const dialled = Promise.withResolvers()
  const dialler = dial(socket, dialled.resolve)
  const [acceptor] = await Promise.all([accepted.promise, dialled.promise])
  onTestFinished(() => {
    for (const each of [dialler, acceptor]) each.destroy()
    server.close()
  })
  return { byDialler: socket.bytesWritten, byAcceptor: socket.bytesRead }
}

const ours = (version: number) =>
  handshake(version, (socket, done) => encryptOutgoing(socket, credentials, version, done))

it('With the pre-shared key, the dialler sends a handshake that fits in a small packet', async () => {
  expect((await ours(PRE_SHARED_KEY)).byDialler).toBeLessThan(SMALL_BYTES)
})

it('With the pre-shared key, the acceptor declines a post-quantum key share', async () => {
  const options = {
    ciphers: 'TLS_AES_128_GCM_SHA256:PSK',
    pskCallback: () => credentials,
    checkServerIdentity: () => undefined,
  }
  const dial = (socket, done) => tls.connect({ ...options, socket }, done)
  expect((await handshake(PRE_SHARED_KEY, dial)).byAcceptor).toBeLessThan(SMALL_BYTES)
})

it("With a certificate, the handshake keeps Node's post-quantum key share", async () => {
  expect((await ours(CERTIFICATE)).byDialler).toBeGreaterThan(1_500)
})
