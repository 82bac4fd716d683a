import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectAsync } from 'mqtt'
import { io } from 'socket.io-client'
import { expect, it } from 'vitest'
import WebSocket from 'ws'
import { defer, Process, until } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'
import { blockOf, more, projectOf, repeat, startPair, withPlainLeave } from './pages.ts'

const asShown = (program: string) => program
const unhandled = (program: string) => program.replace(/^cluster\.shutDownOnSignal\(.*$/m, '')
const range = (length: number) => Array.from({ length }, (_, index) => index)

it.each(
  variants(
    ['guides/health.md', '/ready'],
    ['adapters/caches.md', 'bentocache'],
    ['adapters/caches.md', 'cacheable'],
  ),
)('the example in %s that uses %s answers every request during a deploy', async (page, having) => {
  const { balancer, deploy } = await startPair(blockOf(page, having))
  const statuses = []
  const clients = ['GET', 'GET', 'DELETE'].map((method) =>
    repeat(async () => {
      const response = await fetch(`http://127.0.0.1:${balancer.port}/`, { method })
      await response.text()
      statuses.push(response.status)
    }),
  )
  await more(statuses)
  await deploy()
  await more(statuses)
  await Promise.all(clients.map((stop) => stop()))
  expect(new Set(statuses)).toEqual(new Set([200]))
})

it.each(variants('ExpressStore', 'FastifyStore', 'RateLimiterHearsay'))(
  'a client that is rate-limited by %s stays blocked during and after a deploy',
  async (having) => {
    const { balancer, deploy } = await startPair(blockOf('adapters/rate-limits.md', having))
    const statuses = []
    const stop = repeat(async () => {
      const response = await fetch(`http://127.0.0.1:${balancer.port}/`)
      await response.text()
      statuses.push(response.status)
    })
    await until('the limit is reached', () => statuses.includes(429))
    await deploy()
    await more(statuses)
    await stop()
    expect(new Set(statuses.slice(statuses.indexOf(429)))).toEqual(new Set([429]))
  },
)

it.each([
  ['as shown', asShown, 0],
  ...variants(
    ['without any shutdown code', unhandled, 143],
    ['with a plain leave()', withPlainLeave, 0],
  ),
])(
  'clients recover from a deploy and get each message once when the Socket.IO example runs %s',
  async (_, change, code) => {
    const program = change(blockOf('adapters/socket.io.md', 'createAdapter'))
    const { stays, balancer, deploy } = await startPair(program)
    const open = (port: number, transport: string) => {
      const options = { transports: [transport], forceNew: true, reconnectionDelay: 200 }
      const socket = io(`http://127.0.0.1:${port}`, options)
      defer(() => socket.close())
      socket.io.on('reconnect_attempt', () => {
        Object.assign(socket.io, { uri: `http://127.0.0.1:${balancer.port}` })
        Object.assign(socket.io.opts, { port: balancer.port })
      })
      const heard = []
      socket.emit('join', 'room').on('message', (count) => heard.push(count))
      return { socket, heard }
    }
    const clients = [open(balancer.port, 'websocket'), open(balancer.port, 'polling')]
    const { socket: sender } = open(stays.port, 'websocket')
    const stop = repeat((count) => sleep(5, sender.emit('message', 'room', count)))
    await Promise.all(clients.map(({ heard }) => more(heard)))
    await deploy(code)
    await until('the clients are back', () => clients.every(({ socket }) => socket.connected))
    const sent = await stop()
    for (const { socket, heard } of clients) {
      expect(socket.recovered).toBe(true)
      await until('the last message', () => heard.at(-1) === sent - 1)
      expect(heard).toEqual(range(sent).slice(heard[0]))
    }
  },
)

it.each(variants(['as shown', asShown], ['with a plain leave()', withPlainLeave]))(
  'every acknowledged message reaches the other broker during a deploy when the aedes example runs %s',
  async (_, change) => {
    const { stays, old, deploy } = await startPair(change(blockOf('adapters/mqtt.md', 'Aedes')))
    const open = async (port: number) => {
      const client = await connectAsync(`mqtt://127.0.0.1:${port}`, { reconnectPeriod: 0 })
      defer(() => client.end(true))
      return client.on('error', () => undefined)
    }
    const [subscriber, publisher] = [await open(stays.port), await open(old.port)]
    const got = new Set()
    subscriber.on('message', (_topic, payload) => got.add(Number(payload)))
    await subscriber.subscribeAsync('light', { qos: 1 })
    await until('the brokers meet', () => publisher.publish('light', '-1') && got.has(-1))
    const acknowledged = []
    for (const lane of range(4)) {
      repeat(async (count) => {
        await publisher.publishAsync('light', `${4 * count + lane}`, { qos: 1 })
        acknowledged.push(4 * count + lane)
      })
    }
    await more(acknowledged, 100)
    await deploy()
    await expect.poll(() => acknowledged.filter((each) => !got.has(each))).toEqual([])
  },
)

it.each(variants('hearsaySync', 'WebSocketServer'))(
  "a deploy disconnects a client of the WebSocket example, and the client then gets its room's messages from the other server (library: %s)",
  async (having) => {
    const { stays, balancer, deploy } = await startPair(blockOf('adapters/crossws.md', having))
    const heard = []
    const open = async (port: number) => {
      const socket = new WebSocket(`ws://127.0.0.1:${port}`)
      defer(() => socket.terminate())
      await once(socket, 'open')
      return socket
    }
    const listen = async () => (await open(balancer.port)).on('message', (text) => heard.push(text))
    const sender = await open(stays.port)
    repeat((count) => sleep(5, sender.send(`${count}`)))
    const closed = once(await listen(), 'close')
    await more(heard)
    await deploy()
    // The close code must not be 1000, which clients treat as a normal end without reconnecting.
    expect((await closed)[0]).toBe(1006)
    await listen()
    await more(heard)
  },
)

it('GraphQL: a deploy disconnects a subscription instead of completing it, and no mutation fails', async () => {
  const { balancer, deploy } = await startPair(blockOf('adapters/graphql.md', 'createSchema'))
  const post = (query: string, accept: string) =>
    fetch(`http://127.0.0.1:${balancer.port}/graphql`, {
      method: 'POST',
      headers: { accept, 'content-type': 'application/json' },
      body: JSON.stringify({ query }),
    })
  const events = []
  const subscribe = async () => {
    const { body } = await post('subscription { price }', 'text/event-stream')
    for await (const chunk of body) events.push(Buffer.from(chunk).toString())
  }
  const stop = repeat(async (cents) => {
    const response = await post(`mutation { setPrice(cents: ${cents}) }`, 'application/json')
    expect(await response.json()).toEqual({ data: { setPrice: cents } })
  })
  const first = subscribe().catch(() => 'broken off')
  await more(events)
  await deploy()
  expect(await first).toBe('broken off')
  subscribe().catch(() => undefined)
  await more(events)
  await stop()
  expect(events.join('')).not.toContain('complete')
})

it.each(variants('setRunCoordinator', 'noOverlap'))(
  'node-cron with %s: running jobs finish on shutdown, and the other replica takes over',
  async (having) => {
    const cwd = projectOf({ 'main.mjs': blockOf('adapters/node-cron.md', having) })
    const preload = join(import.meta.dirname, 'fixtures/slow-cron.mjs')
    const command = [process.execPath, '--import', preload, 'main.mjs']
    const old = new Process(command, { cwd, env: { HOLDS: '1' } })
    await old.event((event) => 'began' in event)
    const stays = new Process(command, { cwd })
    await stays.printed('with 1 other')
    expect(await old.stop()).toBe(143)
    await stays.event((event) => 'finished' in event)
    const runs = (child: Process, step: string) => child.events.flatMap((each) => each[step] ?? [])
    expect(runs(old, 'finished').sort()).toEqual(runs(old, 'began').sort())
    expect(runs(stays, 'began').filter((due) => runs(old, 'began').includes(due))).toEqual([])
  },
)
