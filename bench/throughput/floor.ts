// The least that Node can do over TLS: one write and one JSON.parse for a whole round of messages.
// It has no numbering, no log, no time-outs, no promise for each message, and does not copy bytes.
import { Buffer } from 'node:buffer'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { FrameSplitter } from '../../packages/memberlist/src/links/sockets/frame-splitter.ts'
import { HOST } from '../support/keyed-cluster.ts'
import { ANSWER, type Driver, withDate } from './loads.ts'

const psk = Buffer.alloc(32, 7)
const tls = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256:PSK', noDelay: true } as const
const [MESSAGES, BYTES, REQUESTS] = [0, 1, 2]

export async function floor(port: number): Promise<Driver> {
  const sockets: TLSSocket[] = []
  const waiting: ((answer: unknown) => void)[] = []
  const texts: string[] = []
  const chunks: Buffer[] = []
  const server = createServer({ ...tls, pskCallback: () => psk }, (socket) => {
    sockets.push(socket)
    read(socket, (_kind, body) => {
      for (const answer of parse(body)) waiting.shift()?.(answer)
    })
  })
  await once(server.listen(0, HOST), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    subscribe: (listener) => subscribe(port, listener),
    publish: (topic, value) =>
      Buffer.isBuffer(value)
        ? chunks.push(head(BYTES, value), value)
        : texts.push(`"${topic}",${JSON.stringify(value)}`),
    ask: () => {
      texts.push(JSON.stringify('key'))
      return new Promise((resolve) => waiting.push(resolve))
    },
    flush: () => {
      const kind = waiting.length > 0 ? REQUESTS : MESSAGES
      const bytes =
        chunks.length > 0 ? Buffer.concat(chunks.splice(0)) : list(kind, texts.splice(0))
      const targets = kind === REQUESTS ? sockets.slice(0, 1) : sockets
      return Promise.all(targets.map((each) => new Promise((done) => each.write(bytes, done))))
    },
  }
}

async function subscribe(port: number, listener: (value: unknown) => void): Promise<void> {
  const client = {
    pskCallback: () => ({ psk, identity: 'bench' }),
    checkServerIdentity: () => undefined,
  }
  const socket = connect(port, HOST, { ...tls, ...client })
  read(socket, (kind, body) => {
    if (kind === BYTES) listener(body)
    else if (kind === REQUESTS)
      socket.write(
        list(
          kind,
          parse(body).map(() => JSON.stringify(ANSWER)),
        ),
      )
    else for (const each of parse(body)) if (typeof each !== 'string') listener(withDate(each))
  })
  await once(socket, 'session')
}

function read(socket: TLSSocket, take: (kind: number, body: Buffer) => void): void {
  const splitter = new FrameSplitter(2 ** 24)
  socket.setNoDelay(true).on('error', () => process.exit(1))
  socket.on('data', (chunk: Buffer) =>
    splitter.push(chunk, (frame) => take(frame[0], frame.subarray(1))),
  )
}

function head(kind: number, body: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(5)
  bytes[bytes.writeUInt32BE(body.length + 1)] = kind
  return bytes
}

function list(kind: number, texts: readonly string[]): Buffer {
  const body = Buffer.from(`[${texts.join()}]`)
  return Buffer.concat([head(kind, body), body])
}

function parse(body: Buffer): unknown[] {
  return JSON.parse(body.toString()) as unknown[]
}
