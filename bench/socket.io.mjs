// Two Socket.IO servers that talk to each other directly, beside two that do it by Redis.
//   node bench/socket.io.mjs
// Installs Debian's redis-server if it may, and gets the adapter for Redis from npm.
import { fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { io as connect } from 'socket.io-client'
import { find, install } from '../scripts/testing/debian.mjs'
import { freePort } from '../scripts/testing/free-port.mjs'
import { cpuMs } from './support/agents.mjs'
import { installPeers } from './support/peers.mjs'
import { percentile, progress, Report, ratio, readFlags, summary } from './support/report.mjs'

const flags = readFlags('Socket.IO beside its adapter for Redis', {
  messages: [50, 'messages from client to client in each turn, one at a time'],
  burst: [300, 'messages of the burst in each turn'],
  turns: [100, 'turns'],
})
const told = await install('redis-server')
if (told !== undefined) console.log(told)
const modules = installPeers()
const redis = await startRedis()
const contenders = {
  hearsay: await startPair('hearsay', ''),
  Redis: await startPair('redis', `${redis.port}`, redis.child.pid),
}
const report = new Report('Socket.IO beside its adapter for Redis', flags, {
  servers: 'two in Node, one client each, WebSocket, on 127.0.0.1; Redis 7 without persistence',
  turns: `${flags.turns}, each contender once in each: ${flags.messages} messages one by one, then a burst`,
})
const results = Object.fromEntries(
  Object.keys(contenders).map((name) => [name, { delayMs: [], burstMs: [], cpuMs: [] }]),
)
try {
  // The code is compiled before anything counts.
  for (const { say } of Object.values(contenders)) await say(5_000)
  for (let turn = 0; turn < flags.turns; turn++) {
    progress(`turn ${turn + 1} of ${flags.turns}`)
    const order = Object.keys(contenders)
    if (turn % 2 === 1) order.reverse()
    for (const name of order) await measure(contenders[name], results[name])
  }
} finally {
  for (const { end } of Object.values(contenders)) end()
  redis.child.kill()
}
tell()
report.finish()

async function measure({ say, cpu }, { delayMs, burstMs, cpuMs }) {
  const before = cpu()
  for (let index = 0; index < flags.messages; index++) delayMs.push(await say(1))
  burstMs.push(await say(flags.burst))
  cpuMs.push(cpu() - before)
}

/** Two servers that reach each other, and a client of each. */
async function startPair(kind, where, server) {
  const one = await startServer(kind, where)
  const two = await startServer(kind, one.address ?? where)
  const [speaker, listener] = await Promise.all([one, two].map(({ port }) => client(port)))
  await reach(speaker, listener)
  const pids = [one.child.pid, two.child.pid, ...(server === undefined ? [] : [server])]
  return {
    say: (count) => say(speaker, listener, count),
    cpu: () => pids.reduce((sum, pid) => sum + cpuMs(pid), 0),
    end: () => {
      for (const each of [speaker, listener]) each.close()
      for (const { child } of [one, two]) child.kill()
    },
  }
}

/** Milliseconds until the listener has heard so many. */
async function say(speaker, listener, count) {
  const from = performance.now()
  await new Promise((resolve) => {
    let heard = 0
    listener.on('said', () => {
      if (++heard < count) return
      listener.off('said')
      resolve()
    })
    for (let index = 0; index < count; index++) speaker.emit('say', `message ${index}`)
  })
  return performance.now() - from
}

/** The servers know each other once a message arrives. */
async function reach(speaker, listener) {
  let isReached = false
  listener.once('said', () => {
    isReached = true
  })
  while (!isReached) {
    speaker.emit('say', 'hello')
    await sleep(50)
  }
  await sleep(200)
}

async function client(port) {
  const socket = connect(`http://127.0.0.1:${port}`, { transports: ['websocket'] })
  await new Promise((resolve) => socket.once('connect', resolve))
  return socket
}

async function startServer(kind, where) {
  const file = join(import.meta.dirname, 'peers/socket.io.mjs')
  const child = fork(file, [kind, where, modules])
  const [about] = await once(child, 'message')
  return { child, ...about }
}

async function startRedis() {
  const port = await freePort()
  const flagsOfServer = ['--port', `${port}`, '--bind', '127.0.0.1', '--save', '']
  const child = spawn(find('redis-server'), flagsOfServer, { stdio: 'ignore' })
  await sleep(500)
  if (child.exitCode !== null)
    throw new Error(`redis-server ended at its start (${child.exitCode})`)
  return { child, port }
}

function tell() {
  const [ours, theirs] = [results.hearsay, results.Redis]
  const rows = [
    ['client to client, p50 ms', ({ delayMs }) => percentile(delayMs, 0.5)],
    ['client to client, p95 ms', ({ delayMs }) => percentile(delayMs, 0.95)],
    [`a burst of ${flags.burst}, p50 ms`, ({ burstMs }) => percentile(burstMs, 0.5)],
    [`a burst of ${flags.burst}, p95 ms`, ({ burstMs }) => percentile(burstMs, 0.95)],
    ['CPU of all servers, ms a turn', ({ cpuMs }) => cpuMs.reduce((a, b) => a + b) / flags.turns],
  ]
  report.table(
    ['', 'hearsay', 'Redis', 'Redis beside hearsay'],
    rows.map(([what, of]) => [
      what,
      of(ours).toFixed(2),
      of(theirs).toFixed(2),
      ratio(of(theirs) / of(ours)),
    ]),
  )
  for (const [name, series] of Object.entries(results)) {
    const kept = Object.entries(series).map(([key, values]) => [key, summary(values)])
    report.keep(name, Object.fromEntries(kept))
  }
}
