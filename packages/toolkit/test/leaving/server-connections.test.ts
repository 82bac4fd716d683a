import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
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
