import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type Namespace, Server, type ServerOptions } from 'socket.io'
import { io, type Socket } from 'socket.io-client'
import { vi } from 'vitest'
import { createAdapter } from '../../src/adapters/socket.io.ts'
import type { Cluster } from '../../src/index.ts'

export const next = (client: Socket, event: string): Promise<unknown> =>
  new Promise((resolve) => client.once(event, resolve))

export const until = (holds: () => unknown) => vi.waitUntil(holds, { timeout: 15_000, interval: 1 })

/** Socket.IO servers and their clients. A server without a cluster has the built-in adapter. */
export class Servers {
  readonly all: Namespace[] = []
  /** Each round has its own namespace, since a new subscriber may get messages from just before it. */
  private round = 0
  private readonly clients: Socket[] = []

  async add(
    cluster: Cluster | undefined,
    options: Partial<ServerOptions> = {},
  ): Promise<Namespace> {
    const http = createServer().listen(0, '127.0.0.1')
    await once(http, 'listening')
    const adapter = cluster && { adapter: createAdapter(cluster) }
    const server = new Server(http, { serveClient: false, ...options, ...adapter }).of(
      `/${this.round}`,
    )
    server.on('flush', (answer) => answer())
    server.on('connection', (socket) => socket.on('flush', (answer) => answer()))
    this.all.push(server)
    await this.meet(server.name)
    await this.flush()
    return server
  }

  async meet(namespace: string): Promise<void> {
    for (const { adapter } of this.all.map((each) => each.server.of(namespace))) {
      await until(async () => (await adapter.serverCount()) === this.all.length)
    }
  }

  async connect(server: Namespace, namespace = server.name, auth = {}): Promise<Socket> {
    const options = { transports: ['websocket'], forceNew: true, reconnection: false, auth }
    const client = io(urlOf(server) + namespace, options)
    this.clients.push(client)
    await next(client, 'connect')
    return client
  }

  async reconnect(client: Socket, server: Namespace): Promise<void> {
    Object.assign(client.io, { uri: urlOf(server) })
    await next(client.connect(), 'connect')
  }

  /** Breaks the connection, and waits until every server knows. */
  async drop(client: Socket): Promise<void> {
    const socket = this.socketOf(client)
    if (socket === undefined) return
    const ended = Promise.all([once(socket, 'disconnect'), next(client, 'disconnect')])
    client.io.engine.close()
    await ended
    await this.flush()
  }

  socketOf({ id = '' }: Socket) {
    return this.all.flatMap((server) => server.sockets.get(id) ?? []).at(0)
  }

  /** Resolves when all that was sent has arrived: links and connections keep their order. */
  async flush(): Promise<void> {
    if (this.all.length > 1)
      await Promise.all(this.all.map((each) => each.serverSideEmitWithAck('flush')))
    const connected = this.clients.filter((client) => client.connected)
    await Promise.allSettled(connected.map((client) => client.emitWithAck('flush')))
  }

  async close(): Promise<void> {
    for (const client of this.clients.splice(0)) client.close()
    await Promise.all(this.all.splice(0).map(({ server }) => server.close()))
    this.round++
  }
}

function urlOf({ server }: Namespace): string {
  return `http://127.0.0.1:${(server.httpServer.address() as AddressInfo).port}`
}
