// How long a small question takes while a large value travels on the same link, through a slow network.
//   node bench/large-value.mjs
//   node bench/large-value.mjs --library ../former/packages/memberlist    another build
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { median, progress, Report, readFlags } from './support/report.mjs'

const HOST = '127.0.0.1'
const LIBRARY = fileURLToPath(new URL('../packages/memberlist', import.meta.url))
const [role, ...given] = process.argv.slice(2)
if (role === 'relay') await relay(Number(given[0]))
else if (role === 'answerer') await answerer(given[0])
else await measure()

async function measure() {
  const flags = readFlags('A small question beside a large value', {
    megabytes: [16, 'size of the large value'],
    megabits: [100, 'a second that the network takes'],
    turns: [3, 'large values, one after the other'],
  })
  const library = resolve(flags.library ?? LIBRARY)
  const report = new Report('A small question beside a large value', flags, {
    network: `a relay that passes ${flags.megabits} Mbit/s each way, encrypted`,
  })
  const [other, port] = await start('answerer', library)
  const [network, relayed] = await start('relay', String(flags.megabits))
  network.send(port)
  const node = await open(library, 'asker', () => undefined)
  node.present('answerer', HOST, relayed)
  await ask(node, new Uint8Array(1))
  const alone = await repeat(node, sleep(500))
  const large = []
  const beside = []
  for (let turn = 0; turn < flags.turns; turn++) {
    progress(`turn ${turn + 1} of ${flags.turns}`)
    const sent = ask(node, new Uint8Array(flags.megabytes * 1_000_000))
    beside.push(...(await repeat(node, sent)))
    large.push(await sent)
  }
  report.table(
    ['', 'median, ms', 'longest, ms'],
    [
      ['a small question alone', median(alone).toFixed(1), Math.max(...alone).toFixed(1)],
      ['beside the large value', median(beside).toFixed(1), Math.max(...beside).toFixed(1)],
      ['the large value', median(large).toFixed(0), Math.max(...large).toFixed(0)],
    ],
  )
  report.keep('ms', { alone, beside, large })
  for (const child of [other, network]) child.disconnect()
  report.finish()
  process.exit()
}

/** Small questions, one at a time, until that is over. */
async function repeat(node, until) {
  let isOver = false
  void until.then(() => {
    isOver = true
  })
  const taken = []
  while (!isOver) {
    taken.push(await ask(node, new Uint8Array(10)))
    await sleep(5)
  }
  return taken
}

/** Milliseconds until the answer. */
function ask(node, data) {
  const from = performance.now()
  return new Promise((answered) => {
    node.request('answerer', {
      handler: 'length',
      key: undefined,
      timeoutMs: 60_000,
      form: 1,
      data,
      settle: () => answered(performance.now() - from),
    })
  })
}

async function start(name, argument) {
  const child = fork(fileURLToPath(import.meta.url), [name, argument])
  return [child, (await once(child, 'message'))[0]]
}

async function open(library, name, asked) {
  const { Keyring } = await import(pathToFileURL(`${library}/dist/index.js`).href)
  const { LinkNode } = await import(pathToFileURL(`${library}/dist/links.js`).href)
  const keyring = new Keyring([new Uint8Array(32).fill(7)])
  return LinkNode.open({
    name,
    host: HOST,
    hosts: [HOST],
    ports: [0],
    security: { label: new Uint8Array(), keyring, verifyIncoming: true, verifyOutgoing: true },
    deliver: () => undefined,
    gap: () => undefined,
    requested: asked,
    warn: () => undefined,
  })
}

async function answerer(library) {
  const node = await open(library, 'answerer', (request) => {
    node.respond(request, { outcome: 'value', form: 1, data: new Uint8Array(1) })
  })
  process.on('disconnect', () => process.exit())
  process.send(node.port)
}

async function relay(megabits) {
  const server = createServer({ noDelay: true })
  server.listen(0, HOST)
  await once(server, 'listening')
  process.on('disconnect', () => process.exit())
  process.send(server.address().port)
  const [port] = await once(process, 'message')
  server.on('connection', (socket) => {
    const target = connect({ host: HOST, port, noDelay: true })
    void pass(socket, target, megabits)
    void pass(target, socket, megabits)
  })
}

async function pass(from, to, megabits) {
  let freeAt = performance.now()
  for await (const chunk of from) {
    freeAt = Math.max(freeAt, performance.now()) + (chunk.length * 8) / (megabits * 1_000)
    const aheadMs = freeAt - performance.now()
    if (aheadMs > 1) await sleep(aheadMs)
    to.write(chunk)
  }
  to.end()
}
