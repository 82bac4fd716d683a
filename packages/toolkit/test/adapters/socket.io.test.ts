// @module-tag slow
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { Server } from 'socket.io'
import { io as connect, type Socket } from 'socket.io-client'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { createAdapter } from '../../src/adapters/socket.io.ts'
import { type Cluster, joinCluster } from '../../src/index.ts'

ignoreStalls()

const here = { app: 'chat', thread: false, logger: false } as const

/** Three servers, each with a client. */
let clusters: Cluster[]
let servers: Server[]
let clients: Socket[]

const heard = (client: Socket, event: string): Promise<unknown> =>
  new Promise((resolve) => client.once(event, resolve))

const until = <Value>(look: () => Value) => expect.poll(look, { timeout: 30_000 })

async function begin(cluster: Cluster): Promise<void> {
  const server = new Server({ adapter: createAdapter(cluster) })
  server.listen(0)
  await once(server.httpServer, 'listening')
  const { port } = server.httpServer.address() as AddressInfo
  const client = connect(`http://127.0.0.1:${port}`, { transports: ['websocket'] })
  const connected = once(server, 'connection')
  await heard(client, 'connect')
  await connected
  servers.push(server)
  clients.push(client)
}

beforeEach(async () => {
  ;[clusters, servers, clients] = [[], [], []]
  for (const name of ['a', 'b', 'c']) {
    const join = clusters.map(({ self }) => self)
    clusters.push(await joinCluster({ ...here, name, join }))
  }
  for (const cluster of clusters) await begin(cluster)
  const counts = async (): Promise<number[]> =>
    Promise.all(servers.map((each) => each.of('/').adapter.serverCount()))
  await until(counts).toEqual([3, 3, 3])
})

afterEach(async () => {
  for (const client of clients) client.close()
  await Promise.all(servers.map((each) => each.close()))
  await Promise.all(clusters.map((each) => each.leave()))
})

describe('Socket.IO servers of one cluster', () => {
  it('get a helpful error if createAdapter is not given a cluster', () => {
    for (const given of [joinCluster({ name: 'a' }), undefined, { name: '/' }]) {
      expect(() => createAdapter(given as unknown as Cluster)).toThrow('await joinCluster()')
    }
  })

  it('deliver an emit to the clients of all servers, including bytes and non-JSON values', async () => {
    const got = clients.map((each) => heard(each, 'news'))
    const bytes = randomBytes(10)
    servers[0].emit('news', { bytes, share: Number.NaN, by: new Map([['a', 1]]) })
    for (const each of await Promise.all(got)) {
      expect(each).toEqual({ bytes: expect.anything() as unknown, share: null, by: {} })
      expect(Buffer.from((each as { bytes: ArrayBuffer }).bytes)).toEqual(bytes)
    }
  })

  it('deliver a 3 MB message without reordering it relative to earlier and later messages', async () => {
    const order: number[] = []
    clients[2].on('size', (text: string) => order.push(text.length))
    for (const length of [1, 3_000_000, 2]) servers[0].emit('size', 'x'.repeat(length))
    await until(() => order).toEqual([1, 3_000_000, 2])
  })

  it('share rooms, and fetch the sockets of all servers', async () => {
    const ids = clients.map(({ id }) => id)
    servers[0].in(ids[1] ?? '').socketsJoin('room')
    await until(async () => (await servers[2].in('room').fetchSockets()).length).toBe(1)
    const got = heard(clients[1], 'in')
    servers[2].to('room').emit('in', 1)
    expect(await got).toBe(1)
    const all = await servers[1].fetchSockets()
    expect(all.map(({ id }) => id).sort()).toEqual(ids.sort())
  })

  it('collect acknowledgements from each other and from all clients', async () => {
    for (const [index, server] of servers.entries()) {
      server.on('who', (bytes: Buffer, answer: (name: Buffer) => void) => {
        answer(Buffer.from(`server ${index} ${bytes.toString()}`))
      })
      clients[index]?.on('who', (answer: (name: Buffer) => void) => {
        answer(Buffer.from(`client ${index}`))
      })
    }
    // As Socket.IO's own adapters have it, bytes are buffers.
    const texts = (buffers: Buffer[]): string[] => buffers.map((each) => each.toString()).sort()
    const others = (await servers[0].serverSideEmitWithAck('who', Buffer.from('?'))) as Buffer[]
    expect(texts(others)).toEqual(['server 1 ?', 'server 2 ?'])
    const answers = (await servers[0].timeout(5_000).emitWithAck('who')) as Buffer[]
    expect(texts(answers)).toEqual(['client 0', 'client 1', 'client 2'])
  })

  it('keep their namespaces apart', async () => {
    const { port } = servers[1].httpServer.address() as AddressInfo
    const client = connect(`http://127.0.0.1:${port}/admin`, { transports: ['websocket'] })
    servers[0].of('/admin')
    servers[1].of('/admin')
    await heard(client, 'connect')
    await until(() => servers[0].of('/admin').adapter.serverCount()).toBe(2)
    const got: string[] = []
    client.on('news', (text: string) => got.push(text))
    servers[0].emit('news', 'for all')
    servers[0].of('/admin').emit('news', 'for admins')
    await until(() => got).toEqual(['for admins'])
    client.close()
  })

  it('all receive broadcasts even if two of them run in the same process', async () => {
    await begin(clusters[0])
    const [first, , , second] = servers
    await until(() => second.of('/').adapter.serverCount()).toBe(4)
    const got = clients.map((each) => heard(each, 'news'))
    second.emit('news', 'for all')
    expect(await Promise.all(got)).toEqual(Array(4).fill('for all'))
    expect(await first.fetchSockets()).toHaveLength(4)
  })

  it('do not wait for a server that has closed or left', async () => {
    await servers[2].close()
    await until(() => servers[0].of('/').adapter.serverCount()).toBe(2)
    expect(await servers[0].fetchSockets()).toHaveLength(2)
    await clusters[1].leave()
    await until(() => servers[0].of('/').adapter.serverCount()).toBe(1)
    expect(await servers[0].fetchSockets()).toHaveLength(1)
  })
})
