import { once } from 'node:events'
import { request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { expect, it } from 'vitest'
import { defer, Process, temporaryFolder, until } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'

/** TLS with a pre-shared key, which needs no certificate. */
const tlsOptions = { ciphers: 'PSK+HIGH', maxVersion: 'TLSv1.2' } as const
const pskCallback = () => ({ psk: Buffer.alloc(16), identity: 'test' })
const secure = { ...tlsOptions, pskCallback, checkServerIdentity: () => undefined }
const PLAIN = ['http', 'http2', 'net']
const HTTP1 = ['http', 'https', 'both']
const HTTP2 = ['http2', 'secureHttp2', 'both']

const ending = (reading: Promise<string>) => reading.catch(() => 'broken off')
const closing = (stream) =>
  new Promise((resolve) => stream.on('error', resolve).on('close', resolve).resume())

function accepts(address): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(address, () => resolve(socket.destroy() === socket))
    socket.on('error', () => resolve(false))
  })
}

it.each(
  variants(
    ['on ports', () => ({})],
    ['on Unix sockets', () => ({ folder: temporaryFolder() })],
    ['in a worker of node:cluster', () => ({ isWorker: true })],
  ),
)(
  'with every kind of server %s, the shutdown finishes the requests, and waits for no other client',
  async (_, setup) => {
    const env = { SETUP: JSON.stringify({ tlsOptions, ...setup() }) }
    const program = join(import.meta.dirname, 'fixtures/server-kinds.mjs')
    const child = new Process([process.execPath, program], { env })
    const { addresses, pid } = await child.event((event) => 'addresses' in event)
    const open = (kind: string, protocol = 'http/1.1') => {
      const socket = PLAIN.includes(kind)
        ? connect(addresses[kind])
        : connectTls({ ...addresses[kind], ...secure, ALPNProtocols: [protocol] })
      defer(() => socket.destroy())
      return socket
    }
    const running = []
    const subscriptions = []
    const tunnels = []
    for (const kind of HTTP1) {
      const send = (options) => request({ createConnection: () => open(kind), ...options }).end()
      running.push(once(send({ path: '/slow' }), 'response').then(([response]) => text(response)))
      subscriptions.push(ending(text((await once(send({ path: '/events' }), 'response'))[0])))
      const headers = { connection: 'upgrade', upgrade: 'websocket' }
      tunnels.push(closing((await once(send({ headers }), 'upgrade'))[1]))
      tunnels.push(closing((await once(send({ method: 'CONNECT', path: 'a:1' }), 'connect'))[1]))
    }
    for (const kind of HTTP2) {
      const session = connectHttp2('http://a', { createConnection: () => open(kind, 'h2') })
      await once(session, 'remoteSettings')
      running.push(text(session.request({ ':path': '/slow' })))
      const events = session.request({ ':path': '/events' })
      const webSocket = session.request({
        ':method': 'CONNECT',
        ':protocol': 'websocket',
        ':path': '/',
      })
      await Promise.all([once(events, 'response'), once(webSocket, 'response')])
      subscriptions.push(ending(text(events)))
      tunnels.push(closing(webSocket))
    }
    for (const socket of [open('net'), open('tls')]) {
      await once(socket, 'data')
      tunnels.push(closing(socket))
    }
    await until('the requests begin', () => child.events.filter(({ began }) => began).length === 6)

    process.kill(pid, 'SIGTERM')
    for (const [kind, address] of Object.entries(addresses))
      await until(`${kind} stops listening`, async () => !(await accepts(address)))
    await child.printed('waits for running requests')
    expect(child.output).toContain('"GET /slow", "GET /slow", "GET /slow" and 3 more.')
    process.kill(pid, 'SIGURG')
    expect(await Promise.all(running)).toEqual(Array(6).fill('finished'))
    expect(await Promise.all(subscriptions)).toEqual(Array(6).fill('broken off'))
    await Promise.all(tunnels)
    expect(await child.ended).toBe(0)
    expect(child.output).not.toMatch(/cuts off|failed|Error/)
  },
)
