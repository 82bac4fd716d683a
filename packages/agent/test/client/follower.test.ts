import { once } from 'node:events'
import { createServer, get, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { readEvents } from '../../src/cli/client/follower.ts'

test('readEvents closes a stream that sends nothing, not even a heartbeat', async () => {
  const server = createServer((_, response) => response.write('data: hello\n\n'))
  onTestFinished(() => void server.close().closeAllConnections())
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const [stream] = (await once(get({ host: '127.0.0.1', port }), 'response')) as [IncomingMessage]
  const heard: string[] = []
  const reading = async () => {
    for await (const { data } of readEvents(stream, 20)) heard.push(data)
  }
  await expect(reading()).rejects.toThrow()
  expect(heard).toEqual(['hello'])
})
