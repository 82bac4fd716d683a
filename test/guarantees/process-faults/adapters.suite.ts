import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { io as connect } from 'socket.io-client'
import { it } from 'vitest'
import { defer, Program, temporaryFolder, until } from '../../support/index.ts'

const folder = temporaryFolder()
writeFileSync(join(folder, 'package.json'), '{"name":"adapters"}')
/** How often the job ran, by the time at which it was due. */
const runs = new Map()
const servers = []

it('the Socket.IO and node-cron adapters keep working while one process is killed and all are replaced', async () => {
  for (let index = 0; index < 3; index++) await start()
  await chat('three servers')
  const from = nextSecond()

  await betweenJobs()
  const [killed, asked] = servers
  killed.program.signal('SIGKILL')
  assert.equal(await asked.client.emitWithAck('count'), 2)
  await remove(killed)

  for (const old of [...servers]) {
    await start()
    await betweenJobs()
    old.program.signal('SIGTERM')
    await remove(old)
    await chat('a server was replaced')
  }

  const to = nextSecond()
  await sleep(to + 2_000 - Date.now())
  for (let due = from; due <= to; due += 1_000) {
    assert.equal(runs.get(due), 1, `runs of the job of ${new Date(due).toISOString()}`)
  }
})

/** What each client says reaches the clients of all servers, once. */
async function chat(when) {
  for (const { client } of servers) {
    await until(when, async () => (await client.emitWithAck('count')) === servers.length)
  }
  for (const server of servers) server.heard = []
  for (const [index, { client }] of servers.entries()) client.emit('say', index)
  const all = [...servers.keys()]
  await until(when, () => servers.every(({ heard }) => heard.length >= all.length))
  for (const { heard } of servers) assert.deepEqual(heard.toSorted(), all)
}

async function start() {
  // Processes find each other by these two.
  const options = { cwd: folder, env: { TMPDIR: folder } }
  const program = new Program(new URL('adapters-server.mjs', import.meta.url), options)
  program.onEvent(({ ran }) => runs.set(ran, (runs.get(ran) ?? 0) + 1))
  const { port } = await program.event((event) => 'port' in event)
  const client = connect(`http://127.0.0.1:${port}`, { transports: ['websocket'] })
  defer(() => client.close())
  const server = { program, client, heard: [] }
  client.on('said', (text) => server.heard.push(text))
  servers.push(server)
  await new Promise<void>((resolve) => client.once('connect', resolve))
}

async function remove(server) {
  servers.splice(servers.indexOf(server), 1)
  server.client.close()
  await server.program.ended
}

function nextSecond() {
  return (Math.floor(Date.now() / 1_000) + 1) * 1_000
}

/** Nobody is in the middle of one. */
async function betweenJobs() {
  await sleep(nextSecond() + 500 - Date.now())
}
