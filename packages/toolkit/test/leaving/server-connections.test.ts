import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import {
  connect as connectHttp2,
  createServer as createHttp2Server,
  performServerHandshake,
} from 'node:http2'
import { connect } from 'node:net'
import { duplexPair } from 'node:stream'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import Fastify from 'fastify'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Servers } from '../../src/runtime/servers/servers.ts'

it.each([
  ['closes its connection during a shutdown', true],
  ['keeps its connection at other times', false],
])('An event stream that ends by itself %s', async (_, isStopping) => {
  const server = createServer().listen(0, '127.0.0.1')
  const servers = new Servers()
  servers.add(server)
  onTestFinished(() => {
    servers.stopWatching()
    server.close().closeAllConnections()
  })
  await once(server, 'listening')
  connect(server.address().port, '127.0.0.1').resume().write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
  const [{ socket }, response] = await once(server, 'request')
  response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: a\n\n')
  if (isStopping) servers.connections.endKeepAlive()
  await once(response.end(), 'close')
  expect(socket.writableEnded).toBe(isStopping)
})

it('The shutdown sees a request to a later handler without the diagnostics channel', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  const servers = new Servers()
  servers.add(server)
  servers.stopWatching()
  await once(server, 'listening')
  connect(server.address().port, '127.0.0.1').write('GET /slow HTTP/1.1\r\nHost: a\r\n\r\n')
  await once(server, 'request')
  expect(servers.connections.running).toEqual(['"GET /slow"'])
})

describe('With an HTTP/2 server', () => {
  async function start() {
    const server = createHttp2Server().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const servers = new Servers()
    const session = connectHttp2(`http://127.0.0.1:${server.address().port}`)
    onTestFinished(() => {
      servers.stopWatching()
      session.destroy()
      server.close()
    })
    return { server, servers, session }
  }

  it('the shutdown finds a session that was opened earlier by its next request', async () => {
    const { server, servers, session } = await start()
    await once(server, 'session')
    servers.add(server)
    session.request({ ':path': '/slow' })
    await once(server, 'stream')
    expect(servers.connections.running).toEqual(['"GET /slow"'])
    servers.stopListening()
    await once(session, 'goaway')
  })

  it('the shutdown sees an abandoned request if its handler was added later', async () => {
    const { server, servers, session } = await start()
    servers.add(server)
    const stream = session.request({ ':path': '/slow' })
    const [request] = await once(server, 'request')
    stream.close()
    await once(request, 'aborted')
    expect(servers.connections.abandoned.names(60_000)).toHaveLength(1)
  })

  it('the shutdown lets an ordinary request finish when it cuts subscriptions', async () => {
    const { server, servers, session } = await start()
    servers.add(server)
    const answer = text(session.request({ ':path': '/slow' }))
    const [stream] = await once(server, 'stream')
    servers.connections.cutSubscriptions()
    stream.end('done')
    expect(await answer).toBe('done')
  })

  it("a session's second request adds no listener to the server or the session", async () => {
    const { server, servers, session } = await start()
    server.on('request', () => undefined)
    servers.add(server)
    const listenersAfterRequest = async () => {
      session.request({ ':path': '/slow' })
      const [stream] = await once(server, 'stream')
      return [server.listenerCount('request'), stream.session.listenerCount('close')]
    }
    const first = await listenersAfterRequest()
    expect(await listenersAfterRequest()).toEqual(first)
  })

  it("the shutdown sends a tunnel's buffered data before it closes the tunnel", async () => {
    const { server, servers, session } = await start()
    servers.add(server)
    const tunnel = session.request({ ':method': 'CONNECT', ':authority': 'a:1' })
    const [stream] = await once(server, 'stream')
    stream.write('.'.repeat(1 << 20))
    servers.endConnections()
    expect(await text(tunnel)).toHaveLength(1 << 20)
  })
})

// Only Linux has a second IPv4 loopback address by default.
describe.runIf(process.platform === 'linux')('Beside Fastify on two addresses of localhost', () => {
  /** The shutdown learns of the application `when` it listens. With 'later', the test adds it. */
  async function watchedApplication(options = {}, when = 'before') {
    const { lookup } = dns
    const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }))
    const spy = vi
      .spyOn(dns, 'lookup')
      .mockImplementation((host, options, done) =>
        host === 'localhost' && options.all ? done(null, addresses) : lookup(host, options, done),
      )
    const app = Fastify({ forceCloseConnections: true, ...options })
    const arrived = new Promise((resolve) => app.get('/', () => void resolve()))
    const servers = new Servers()
    if (when === 'before') servers.addApplication(app)
    onTestFinished(async () => {
      spy.mockRestore()
      servers.stopWatching()
      await app.close()
    })
    await app.listen()
    if (when === 'after') servers.addApplication(app)
    return { app, servers, arrived, port: app.server.address().port }
  }
  const request = (port, host) => connect(port, host).write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')

  it('the shutdown waits for a request to the second address', async () => {
    const { servers, arrived, port } = await watchedApplication()
    request(port, '127.0.0.2')
    await arrived
    expect([servers.size, servers.connections.isBusy]).toEqual([2, true])
  })

  /** TLS with a pre-shared key, which needs no certificate. */
  const tls = { ciphers: 'PSK+HIGH', maxVersion: 'TLSv1.2' }
  const https = { ...tls, pskCallback: () => Buffer.alloc(16) }
  const secure = (port, protocol) =>
    connectTls(port, '127.0.0.2', {
      ...tls,
      ALPNProtocols: [protocol],
      pskCallback: () => ({ psk: Buffer.alloc(16), identity: 'test' }),
      checkServerIdentity: () => undefined,
    })
  const plain = (port) => connect(port, '127.0.0.2')

  describe.each(['before', 'after'])('if shutDownOnSignal is called %s listen', (when) => {
    it.each([
      ['HTTPS', { https }, secure, 'http/1.1'],
      ['plain HTTP/2', { http2: true }, plain, 'h2'],
      ['secure HTTP/2', { http2: true, https }, secure, 'h2'],
      [
        'HTTP/1 beside HTTP/2',
        { http2: true, https: { ...https, allowHTTP1: true } },
        secure,
        'http/1.1',
      ],
    ])(
      'the shutdown waits for a request over %s to the second address',
      async (_, options, open, protocol) => {
        const { servers, arrived, port } = await watchedApplication(options, when)
        const socket = open(port, protocol)
        const session =
          protocol === 'h2' && connectHttp2('http://a', { createConnection: () => socket })
        onTestFinished(() => void (session || socket).destroy())
        if (session) session.request({ ':path': '/' })
        else socket.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
        await arrived
        expect(servers.connections.running).toEqual(['"GET /"'])
      },
    )

    it('the shutdown disconnects a WebSocket of the second address', async () => {
      const { app, servers, port } = await watchedApplication({}, when)
      const upgraded = once(app.server, 'upgrade')
      const client = plain(port).resume()
      client.write('GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n')
      const [, socket] = await upgraded
      onTestFinished(() => void socket.destroy())
      servers.endConnections()
      expect(socket.writableEnded).toBe(true)
    })
  })

  it('the shutdown waits for a request on an earlier HTTP/2 session to the second address', async () => {
    const { app, servers, arrived, port } = await watchedApplication({ http2: true }, 'later')
    const session = connectHttp2(`http://127.0.0.2:${port}`)
    onTestFinished(() => session.destroy())
    await once(session, 'remoteSettings')
    servers.addApplication(app)
    session.request({ ':path': '/' })
    await arrived
    expect(servers.connections.running).toEqual(['"GET /"'])
    servers.stopListening()
    await once(session, 'goaway')
  })

  it('the shutdown ignores an HTTP/2 session that has no server', async () => {
    const { servers } = await watchedApplication()
    const [near, far] = duplexPair()
    const accepted = performServerHandshake(far)
    const session = connectHttp2('http://a', { createConnection: () => near })
    onTestFinished(() => [session, accepted].forEach((each) => void each.destroy()))
    session.request({ ':path': '/' })
    await once(accepted, 'stream')
    expect([servers.size, servers.connections.isBusy]).toEqual([1, false])
  })

  it('the second address stops listening if its first client comes during the shutdown', async () => {
    const { app, servers, arrived, port } = await watchedApplication()
    // Fastify itself closes the second server once the first has no connections.
    const held = connect(port, '127.0.0.1')
    onTestFinished(() => void held.destroy())
    await once(app.server, 'connection')
    servers.stopListening()
    request(port, '127.0.0.2')
    await arrived
    await expect(once(plain(port), 'connect')).rejects.toMatchObject({ code: 'ECONNREFUSED' })
  })

  it('the shutdown ignores a request to an unrelated server', async () => {
    const { servers } = await watchedApplication()
    const other = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => other.close().closeAllConnections())
    await once(other, 'listening')
    request(other.address().port, '127.0.0.1')
    await once(other, 'request')
    expect([servers.size, servers.connections.size]).toEqual([1, 0])
  })
})
