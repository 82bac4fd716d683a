import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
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

// Only Linux has a second IPv4 loopback address by default.
describe.runIf(process.platform === 'linux')('Beside Fastify on two addresses of localhost', () => {
  async function watchedApplication() {
    const { lookup } = dns
    const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }))
    const spy = vi
      .spyOn(dns, 'lookup')
      .mockImplementation((host, options, done) =>
        host === 'localhost' && options.all ? done(null, addresses) : lookup(host, options, done),
      )
    const app = Fastify({ forceCloseConnections: true })
    const arrived = new Promise((resolve) => app.get('/', () => void resolve()))
    const servers = new Servers()
    servers.addApplication(app)
    onTestFinished(async () => {
      spy.mockRestore()
      servers.stopWatching()
      await app.close()
    })
    await app.listen()
    return { servers, arrived, port: app.server.address().port }
  }
  const request = (port, host) => connect(port, host).write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')

  it('the shutdown waits for a request to the second address', async () => {
    const { servers, arrived, port } = await watchedApplication()
    request(port, '127.0.0.2')
    await arrived
    expect([servers.size, servers.connections.isBusy]).toEqual([2, true])
  })

  it('the shutdown ignores a request to an unrelated server', async () => {
    const { servers } = await watchedApplication()
    const other = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => other.close().closeAllConnections())
    await once(other, 'listening')
    request(other.address().port, '127.0.0.1')
    await once(other, 'request')
    expect([servers.size, servers.connections.isBusy]).toEqual([1, false])
  })
})
