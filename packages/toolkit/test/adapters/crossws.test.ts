import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import crossws from 'crossws/adapters/node'
import WebSocket from 'crossws/websocket'
import { afterEach, expect, it } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { hearsaySync } from '../../src/adapters/crossws.ts'
import { joinCluster } from '../../src/index.ts'

const ends: (() => unknown)[] = []

afterEach(async () => {
  for (const end of ends.splice(0)) await end()
})

/** A server whose clients hear what others of the room say; one client, and what it heard. */
async function start() {
  const ws = crossws({
    sync: hearsaySync,
    hooks: {
      open: (peer) => {
        peer.subscribe('room')
        peer.send('welcome')
      },
      message: (peer, message) => {
        peer.publish('room', message.rawData)
      },
    },
  })
  const server = createServer()
  server.on('upgrade', (...upgrade) => void ws.handleUpgrade(...upgrade))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`)
  const heard: unknown[] = []
  client.binaryType = 'arraybuffer'
  client.addEventListener('message', ({ data }) => {
    heard.push(typeof data === 'string' ? data : [...new Uint8Array(data as ArrayBuffer)])
  })
  ends.push(() => {
    client.close()
    server.close()
    return ws.close()
  })
  await expect.poll(() => heard).toEqual(['welcome'])
  return { client, heard }
}

it("crossws delivers each text or binary message from a client exactly once to the room's clients on all servers", async () => {
  needs('fetch')
  const cluster = await joinCluster({ app: 'ws', thread: false, logger: false, join: [] })
  ends.push(() => cluster.leave())
  const [one, other] = [await start(), await start()]
  one.client.send('hello')
  one.client.send(Uint8Array.of(1, 2))
  await expect.poll(() => other.heard).toEqual(['welcome', 'hello', [1, 2]])
  other.client.send('hello yourself')
  await expect.poll(() => one.heard).toEqual(['welcome', 'hello yourself'])
})
