// One Socket.IO server under measurement. It passes on what its clients say, to those of all servers.
import { createRequire } from 'node:module'
import { pathToFileURL } from 'node:url'
import { Server } from 'socket.io'

const [kind, where, modules] = process.argv.slice(2)
const require = createRequire(`${modules}/`)
const load = (name) => import(pathToFileURL(require.resolve(name)).href)

const adapters = {
  async hearsay() {
    const { joinCluster } = await import('../../packages/toolkit/dist/index.js')
    const { createAdapter } = await import('../../packages/toolkit/dist/adapters/socket.io.js')
    const join = where === '' ? [] : [JSON.parse(where)]
    const cluster = await joinCluster({ app: 'bench', join, logger: false })
    const { host, port } = cluster.self
    return { adapter: createAdapter(cluster), address: JSON.stringify({ host, port }) }
  },
  async redis() {
    const { Redis } = await load('ioredis')
    const { createAdapter } = await load('@socket.io/redis-adapter')
    const client = new Redis(Number(where))
    return { adapter: createAdapter(client, client.duplicate()) }
  },
}

const { adapter, address } = await adapters[kind]()
const io = new Server({ adapter })
io.on('connection', (socket) => {
  socket.join('room')
  socket.on('say', (text) => socket.to('room').emit('said', text))
})
io.listen(0)
io.httpServer.once('listening', () => {
  process.send({ port: io.httpServer.address().port, address })
})
process.on('disconnect', () => process.exit())
