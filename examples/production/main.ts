// Runs the service of src/ on this machine. A copy of the service needs neither this file nor balancer.ts.
import { randomBytes } from 'node:crypto'
import { freePort } from '../../scripts/testing/free-port.mjs'
import { findPostgres, LocalPostgres } from '../../scripts/testing/local-postgres.ts'
import { type Child, start } from '../children.ts'
import { listen, quit, readArguments } from '../command-line.ts'
import { Balancer } from './balancer.ts'

const usage = `usage: npm run example production [-- --port 3000]
Starts PostgreSQL, three replicas of a chat service and a load balancer. Enter starts a rolling deploy.`
const options = readArguments(usage, { port: { type: 'string' } })

if (findPostgres() === undefined) {
  quit(new Error("This example needs PostgreSQL's initdb (Debian: apt-get install postgresql)."))
}
const balancer = new Balancer()
const port = options.port ?? (options.once ? '0' : '3000')
const url = `http://127.0.0.1:${await listen(balancer.server, port, '--port')}`
const database = await LocalPostgres.create()
const settings = {
  DATABASE_URL: database.url,
  SESSION_SECRET: randomBytes(32).toString('base64'),
  SHUTDOWN_DELAY_MS: '2000',
  HOST: '127.0.0.1',
}
const replicas: Child[] = []
let started = 0

async function end(code = 0): Promise<never> {
  for (const replica of replicas.splice(0)) replica.process.kill('SIGKILL')
  await database.remove()
  return process.exit(code)
}
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => end())

async function addReplica(): Promise<Child> {
  const env = { ...settings, PORT: `${await freePort()}` }
  const replica = start(new URL('src/server.ts', import.meta.url), `chat-${++started}`, {
    env,
    cleanUp: () => end(1),
  })
  replicas.push(replica)
  await balancer.add(`127.0.0.1:${env.PORT}`)
  return replica
}

async function deploy(): Promise<void> {
  for (const old of [...replicas]) {
    const { name } = await addReplica()
    old.process.kill('SIGTERM')
    await old.ended
    replicas.shift()
    console.log(`deploy: ${name} replaces ${old.name}`)
  }
}

/** Tries to log in with a wrong password, and returns the statuses. */
async function guess(times: number): Promise<string> {
  const headers = { 'content-type': 'application/json' }
  const body = JSON.stringify({ name: 'ann', password: 'a wrong one' })
  const statuses: number[] = []
  while (statuses.length < times) {
    statuses.push((await fetch(`${url}/login`, { method: 'POST', headers, body })).status)
  }
  return statuses.join(' ')
}

await Promise.all([addReplica(), addReplica(), addReplica()])
console.log(`Three replicas serve ${url}`)
if (options.once) {
  console.log(`Six wrong logins get ${await guess(6)}`)
  await deploy()
  console.log(`The next three get ${await guess(3)}`)
  await end()
}
console.log('Sign up there in two tabs. Press Enter for a rolling deploy, or Ctrl-C to stop.')
for await (const _line of process.stdin) await deploy()
