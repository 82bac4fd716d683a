// A replica that serves HTTP, joins or connects, and subscribes. It imports nothing of the
// benchmark, and runs without the TypeScript loader, since both would count as its footprint.
import { once } from 'node:events'
import type * as Hearsay from '../../packages/toolkit/src/index.ts'

export interface Plan {
  readonly kind: keyof typeof kinds
  /** Of the server, or of a member to join. 0: nobody is there. */
  readonly port: number
  readonly linkPort?: number
  readonly members?: number
}

export interface Started {
  readonly cpuMs: number
  readonly port: number
}

interface Clients {
  hearsay: typeof Hearsay
  ioredis: {
    Redis: new (options: object) => Record<'ping' | 'subscribe', (name?: string) => Promise<void>>
  }
  '@nats-io/transport-node': {
    connect: (
      options: object,
    ) => Promise<{ subscribe(topic: string): void; flush(): Promise<void> }>
  }
}

// An `import` reads every export of the module, and so loads Node's WebSocket client too.
const { createServer } = process.getBuiltinModule('node:http')
const host = '127.0.0.1'
const plan = JSON.parse(process.argv[2]) as Plan
let { port } = plan
const load = <Name extends keyof Clients>(name: Name): Promise<Clients[Name]> =>
  import(name) as Promise<Clients[Name]>
const kinds = {
  node: (): void => undefined,
  async ioredis(): Promise<void> {
    const { Redis } = await load('ioredis')
    const [client, subscriber] = [new Redis({ host, port }), new Redis({ host, port })]
    await Promise.all([client.ping(), subscriber.subscribe('news')])
  },
  async nats(): Promise<void> {
    const { connect } = await load('@nats-io/transport-node')
    const client = await connect({ servers: `${host}:${port}` })
    client.subscribe('news')
    await client.flush()
  },
  async hearsay(): Promise<void> {
    const { joinCluster } = await load('hearsay')
    const { linkPort = 0, members = 1 } = plan
    const join = port === 0 ? [] : [`${host}:${port}`]
    const bind = { host, port: 0 }
    const cluster = await joinCluster({ app: 'bench', bind, linkPort, join, logger: false })
    cluster.topic('news').subscribe(() => undefined)
    await cluster.ready({ members })
    port = cluster.self.port
    leave = () => cluster.leave()
  },
}
let leave = (): Promise<unknown> => Promise.resolve()

await once(createServer((_request, response) => response.end('ok')).listen(0, host), 'listening')
await kinds[plan.kind]()
const { user, system } = process.cpuUsage()
process.on('message', () => void leave().then(() => process.exit()))
process.on('disconnect', () => process.exit())
process.send?.({ cpuMs: (user + system) / 1_000, port } satisfies Started)
