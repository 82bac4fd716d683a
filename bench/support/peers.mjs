// What we are measured against: clients from npm, Redis from Debian, and NATS built with Go.
import { execFileSync, spawn } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { find, install } from '../../scripts/testing/debian.mjs'
import { freePort } from '../../scripts/testing/free-port.mjs'

const NATS = 'github.com/nats-io/nats-server/v2@v2.15.3'
const root = join(import.meta.dirname, '../..')
const folder = join(root, '.cache/bench/peers')

const servers = []
process.once('exit', () => {
  for (const server of servers) server.kill()
})

/** Installs them where no other package is, and gives that folder. */
export function installPeers() {
  mkdirSync(folder, { recursive: true })
  copyFileSync(join(root, 'bench/peers/package.json'), join(folder, 'package.json'))
  const npm = ['install', '--prefix', folder, '--no-audit', '--no-fund', '--loglevel=error']
  execFileSync('npm', npm, { stdio: 'inherit' })
  return folder
}

export async function startRedis(withTls = false) {
  const told = await install('redis-server')
  if (told !== undefined) console.log(told)
  const fixture = (name) =>
    join(root, `packages/memberlist/test/links/fixtures/trusted-${name}.pem`)
  const files = ['--tls-cert-file', fixture('certificate'), '--tls-key-file', fixture('key')]
  return startServer(find('redis-server'), [
    ...['--bind', '127.0.0.1', '--save', '', '--dir', folder],
    ...['--client-output-buffer-limit', 'pubsub 0 0 0'],
    ...(withTls ? [...files, '--tls-auth-clients', 'no', '--port', '0', '--tls-port'] : ['--port']),
  ])
}

export function startNats() {
  const path = join(folder, 'nats-server')
  const env = { ...process.env, GOBIN: folder }
  if (!existsSync(path)) execFileSync('go', ['install', NATS], { env, stdio: 'inherit' })
  return startServer(path, ['--addr', '127.0.0.1', '--port'])
}

/** The last of the flags takes the port. */
async function startServer(path, flags) {
  const port = await freePort()
  const child = spawn(path, [...flags, `${port}`], { stdio: 'ignore' })
  const stop = () => child.kill()
  servers.push(child)
  await sleep(500)
  if (child.exitCode !== null) throw new Error(`${path} ended at its start (${child.exitCode})`)
  return { port, stop, cpu: () => cpuSeconds(child.pid) }
}

/** The scheduler counts nanoseconds. The ticks of /proc/PID/stat are too coarse for a short turn. */
export function cpuSeconds(pid) {
  const ofThread = (id) => Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`), 10)
  return readdirSync(`/proc/${pid}/task`).reduce((sum, id) => sum + ofThread(id), 0) / 1e9
}

export { freePort }
