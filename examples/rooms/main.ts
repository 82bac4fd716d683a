import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, request as forward } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { listen, readArguments } from '../command-line.ts'

const usage = `usage: [PORT=N] npm run example rooms
Three replicas behind a load balancer without sticky sessions. Type deploy or kill NAME.`
readArguments(usage, {})

const data = mkdtempSync(join(tmpdir(), 'hearsay-rooms-'))
const replicas = new Map<string, { child: ChildProcess; port: number }>()
let started = 0
let requests = 0

async function start(): Promise<void> {
  const name = `web-${++started}`
  const env = { ...process.env, HEARSAY_NAME: name, DATA: data }
  const child = fork(new URL('replica.ts', import.meta.url), {
    env,
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  const port = await new Promise<number>((resolve, reject) => {
    child.once('message', resolve).once('exit', () => reject(new Error(`${name} did not start.`)))
  })
  replicas.set(name, { child, port })
  child.once('exit', () => replicas.delete(name))
}

/** Removes a replica from the load balancer, and stops it. */
async function end(name: string, signal: NodeJS.Signals): Promise<void> {
  const child = replicas.get(name)?.child
  replicas.delete(name)
  if (child?.kill(signal)) await once(child, 'exit')
}

const balancer = createServer((request, response) => {
  const port = [...replicas.values()].at(requests++ % replicas.size)?.port
  if (port === undefined) return response.destroy()
  const { method, url: path, headers } = request
  const upstream = forward({ host: '127.0.0.1', port, method, path, headers }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers)
    answer.on('error', () => response.destroy()).pipe(response)
  })
  response.on('close', () => upstream.destroy())
  return request.pipe(upstream.on('error', () => response.destroy()))
})

process.on('exit', () => {
  for (const { child } of replicas.values()) child.kill('SIGKILL')
  rmSync(data, { recursive: true, force: true })
})
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit())

const port = await listen(balancer, process.env.PORT ?? '0', 'the variable PORT')
await Promise.all([start(), start(), start()])
console.log(`Open http://127.0.0.1:${port} in two windows.`)
console.log('Type `deploy` to replace every replica, or `kill web-1` to crash one. Ctrl-C ends.')

for await (const line of createInterface({ input: process.stdin })) {
  const [command, name] = line.trim().split(/\s+/)
  if (command === 'deploy') {
    for (const old of [...replicas.keys()]) {
      await start()
      await end(old, 'SIGTERM')
    }
  } else if (command === 'kill' && replicas.has(name)) {
    await end(name, 'SIGKILL')
    await start()
  } else console.log('Type `deploy`, or `kill` and the name of a replica.')
  console.log(`After "${line}": ${[...replicas.keys()].join(', ')}`)
}
