// How topics grow with the number of subscribers: time until all have a message, bytes, memory and
// connections of the publisher. One process publishes, another one plays all subscribers: their links
// are real, the members around them are not.
//   node bench/fan-out.mjs

import { fork } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { median, progress, Report, readFlags, whole } from './support/report.mjs'

const HOST = '127.0.0.1'
const [role] = process.argv.slice(2)
if (role === 'publisher' || role === 'crowd') await play()
else await compare()

async function compare() {
  const flags = readFlags('Topics with more and more subscribers', {
    messages: [100, 'messages, one at a time'],
    bytes: [100, 'bytes of each'],
    most: [1_000, 'subscribers in the largest case'],
  })
  const report = new Report('Topics with more and more subscribers', flags, {
    processes: 'one publishes, one plays all subscribers; on 127.0.0.1, encrypted',
    'to all':
      'from `publish` until the last one has it; the time that the crowd needs to read it counts',
    'first message': 'opens all connections',
  })
  const rows = []
  for (const count of [20, 100, 1_000].filter((each) => each <= flags.most)) {
    progress(`${whole(count)} subscribers`)
    const result = await measure(count, flags)
    report.keep(`${count}`, result)
    rows.push([
      whole(count),
      result.firstMs.toFixed(0),
      result.toAllMs.toFixed(2),
      result.cpuUs.toFixed(0),
      whole(result.connections),
      whole(result.bytes),
      (result.memoryBytes / 1_024).toFixed(0),
    ])
  }
  report.table(
    [
      'subscribers',
      'first message, ms',
      'to all, ms',
      "publisher's CPU, us",
      'its connections',
      'bytes a message',
      'its KiB a link',
    ],
    rows,
  )
  report.finish()
}

async function measure(count, { messages, bytes }) {
  const [publisher, crowd] = await Promise.all([start('publisher'), start('crowd')])
  const [port] = await publisher.call('open', ['publisher'])
  const names = Array.from({ length: count }, (_, index) => `member-${index}`)
  const ports = await crowd.call('open', names)
  await crowd.call('meet', [['publisher', port]])
  const before = await publisher.call('state')
  await publisher.call(
    'meet',
    names.map((name, index) => [name, ports[index]]),
  )
  const times = []
  let opened = before
  for (let sent = 0; sent <= messages; sent++) {
    const from = await publisher.call('publish', 'x'.repeat(bytes))
    const lastAt = await crowd.call('hear', count * (sent + 1))
    times.push((lastAt - from) / 1_000)
    if (sent === 0) opened = await publisher.call('state')
  }
  const after = await publisher.call('state')
  await Promise.all([publisher.end(), crowd.end()])
  const [firstMs, ...later] = times
  return {
    firstMs,
    toAllMs: median(later),
    cpuUs: (after.cpuUs - opened.cpuUs) / messages,
    connections: after.connections,
    bytes: Math.round((after.bytes - opened.bytes) / messages),
    memoryBytes: (opened.memory - before.memory) / count,
  }
}

async function start(name) {
  const child = fork(fileURLToPath(import.meta.url), [name], { execArgv: ['--expose-gc'] })
  await once(child, 'message')
  let answered
  child.on('message', (result) => answered(result))
  return {
    call: (op, given) =>
      new Promise((resolve) => {
        answered = resolve
        child.send({ op, given })
      }),
    end: async () => {
      child.disconnect()
      await once(child, 'exit')
    },
  }
}

async function play() {
  const { Keyring } = await import('../packages/memberlist/dist/index.js')
  const { LinkNode } = await import('../packages/memberlist/dist/links.js')
  const sockets = new Set()
  const hold = ({ socket }) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  }
  subscribe('net.client.socket', hold)
  subscribe('net.server.socket', hold)
  const nowUs = () => Number(process.hrtime.bigint() / 1_000n)
  const nodes = []
  let heard = 0
  let lastAt = 0
  let look = () => undefined
  const open = (name) =>
    LinkNode.open({
      name,
      host: HOST,
      hosts: [HOST],
      ports: [0],
      security: {
        label: new Uint8Array(),
        keyring: new Keyring([new Uint8Array(32).fill(7)]),
        verifyIncoming: true,
        verifyOutgoing: true,
      },
      deliver: () => {
        heard++
        lastAt = nowUs()
        look()
      },
      gap: () => undefined,
      requested: () => undefined,
      warn: () => undefined,
    })
  const operations = {
    async open(names) {
      for (const name of names) nodes.push(await open(name))
      return nodes.map(({ port }) => port)
    },
    meet(members) {
      for (const node of nodes) {
        for (const [name, port] of members) node.present(name, HOST, port)
        if (role === 'crowd') node.subscribe('news')
      }
    },
    /** Resolves with when the last of so many came. */
    hear(count) {
      return new Promise((resolve) => {
        look = () => {
          if (heard >= count) resolve(lastAt)
        }
        look()
      })
    },
    publish(text) {
      const from = nowUs()
      const data = Buffer.from(JSON.stringify([text]))
      nodes[0].publish([{ topic: 'news', count: 1, form: 0, data, settle: () => undefined }])
      return from
    },
    state() {
      globalThis.gc()
      const { user, system } = process.cpuUsage()
      const bytes = [...sockets].reduce((sum, socket) => sum + socket.bytesWritten, 0)
      const { rss: memory } = process.memoryUsage()
      return { cpuUs: user + system, connections: sockets.size, bytes, memory }
    },
  }
  process.on('message', async ({ op, given }) => {
    process.send((await operations[op](given)) ?? null)
  })
  process.on('disconnect', () => process.exit())
  process.send('ready')
}
