// Dials somebody who shows a certificate that this process trusts (NODE_EXTRA_CA_CERTS) instead of
// proving the gossip key. Prints what an ordinary client thinks of it, and whether we got a link.
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import * as tls from 'node:tls'
import { linkSecret, writePreamble } from '../../src/links/sockets/preamble.ts'
import { encryptOutgoing } from '../../src/links/sockets/tls.ts'

const read = (name) => readFileSync(new URL(`fixtures/trusted-${name}.pem`, import.meta.url))
const secret = linkSecret(new Uint8Array(16), new Uint8Array(0))
const impostor = tls.createServer({ cert: read('certificate'), key: read('key') })
const server = createServer((socket) => {
  socket.on('error', () => undefined)
  socket.once('readable', () => {
    socket.read(40)
    impostor.emit('connection', socket)
  })
})

const dial = () => {
  const socket = connect(server.address().port, '127.0.0.1')
  socket.write(writePreamble(secret))
  return socket
}
const report = (link) => {
  console.log(link === undefined ? 'we: no link' : 'we: a link')
  process.exit()
}

server.listen(0, '127.0.0.1', () => {
  const ordinary = tls.connect({ socket: dial(), host: '127.0.0.1' }, () => {
    console.log(`an ordinary client: ${ordinary.authorized ? 'trusted' : 'not trusted'}`)
    encryptOutgoing(dial(), secret.credentials, 1, report).on('error', () => report(undefined))
  })
})
