// A service registry without a registry server. Each backend puts its address into its metadata,
// and a gateway finds the live backends in its own list of members.
//
//   node examples/registry.mjs gateway                    prints its URL and its gossip address
//   node examples/registry.mjs backend 127.0.0.1:40123    joins it. Ctrl-C drains the backend
//   node examples/registry.mjs                            shows all of that in one process
import { EventEmitter, once } from 'node:events'
import { createServer, request } from 'node:http'
import { Memberlist } from '@hearsay/memberlist'

const USAGE = `usage: node examples/registry.mjs [gateway | backend HOST:PORT]
A gateway finds backends by their metadata, and loses no request when one stops.`

const decode = (meta) => (meta.length > 0 ? JSON.parse(meta.toString()) : {})

/** The backends of a service that are alive and take new requests. */
function find(list, service) {
  return list.members
    .filter(({ state }) => state === 'alive')
    .map(({ name, meta }) => ({ name, ...decode(meta) }))
    .filter((offer) => offer.service === service && !offer.draining)
}

async function listen(handler) {
  const server = createServer(handler).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const close = () => new Promise((resolve) => server.close(resolve))
  return { url: `http://127.0.0.1:${server.address().port}`, close }
}

async function startGateway() {
  const list = await Memberlist.create({ name: 'gateway', bind: { host: '127.0.0.1', port: 0 } })
  let turn = 0
  const server = await listen((incoming, response) => {
    const backends = find(list, 'images')
    if (backends.length === 0) return response.writeHead(503).end()
    const { hostname, port } = new URL(backends[turn++ % backends.length].url)
    const { url: path, method, headers } = incoming
    const outgoing = request({ hostname, port, path, method, headers }, (answer) => {
      answer.on('error', () => response.destroy())
      answer.pipe(response.writeHead(answer.statusCode, answer.headers))
    })
    outgoing.on('error', () => response.destroy())
    incoming.pipe(outgoing)
  })
  const stop = () => Promise.all([server.close(), list.close()])
  return { list, url: server.url, address: `127.0.0.1:${list.bound.port}`, stop }
}

async function startBackend(name, gatewayAddress) {
  // The server listens before the join, because requests arrive as soon as the gateway knows of it.
  const server = await listen((_, response) => response.end(name))
  const offer = { service: 'images', url: server.url }
  const meta = Buffer.from(JSON.stringify(offer))
  const list = await Memberlist.create({ name, bind: { host: '127.0.0.1', port: 0 }, meta })
  await list.join([gatewayAddress])

  async function drain() {
    // The gateway stops choosing this backend, which serves the requests that are on their way.
    const draining = JSON.stringify({ ...offer, draining: true })
    await list.updateMeta(draining).catch((error) => console.warn(error.message))
    await server.close()
    await list.close()
  }
  return { drain }
}

async function demonstrate() {
  const gateway = await startGateway()
  const changes = new EventEmitter()
  for (const event of ['join', 'update', 'suspect', 'alive', 'fail', 'leave']) {
    gateway.list.on(event, ({ member }) => changes.emit('change', `${member.name}: ${event}`))
  }
  async function showChange() {
    const [change] = await once(changes, 'change')
    const names = find(gateway.list, 'images').map(({ name }) => name)
    console.log(`${change} -> the gateway routes to ${names.join(', ')}`)
  }
  async function showRequests() {
    const get = async () => (await fetch(gateway.url)).text()
    console.log(`two requests were answered by ${[await get(), await get()].sort().join(', ')}`)
  }

  const [first] = await Promise.all([startBackend('images-1', gateway.address), showChange()])
  const [second] = await Promise.all([startBackend('images-2', gateway.address), showChange()])
  await showRequests()
  await Promise.all([showChange().then(showRequests), first.drain()])
  await second.drain()
  await gateway.stop()
}

function quit(error) {
  console.error(error.message)
  process.exit(1)
}

function onSignal(stop) {
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.once(signal, () => stop().then(() => process.exit(), quit))
  }
}

const [role, gatewayAddress] = process.argv.slice(2)
if (process.argv.includes('--help') || process.argv.includes('-h')) console.log(USAGE)
else if (role === undefined) await demonstrate()
else if (role === 'gateway') {
  const gateway = await startGateway()
  onSignal(gateway.stop)
  console.log(`The gateway serves ${gateway.url}, and backends join ${gateway.address}`)
} else if (role === 'backend' && gatewayAddress !== undefined) {
  const name = `images-${process.pid}`
  const backend = await startBackend(name, gatewayAddress).catch(quit)
  onSignal(backend.drain)
  console.log(`${name} has joined`)
} else quit(new Error(USAGE))
