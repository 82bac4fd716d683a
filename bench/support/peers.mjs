// What we are measured against: clients from npm, Redis from conda-forge, NATS and etcd from source.
import { execFileSync, spawn } from 'node:child_process'
import { copyFileSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../scripts/testing/free-port.mjs'

const REDIS = 'redis-server=8.8.0'
/** bench/peers/go.mod has their versions. */
const GO_PACKAGES = {
  'nats-server': 'github.com/nats-io/nats-server/v2',
  etcd: 'go.etcd.io/etcd/server/v3',
  etcdctl: 'go.etcd.io/etcd/etcdctl/v3',
  etcdutl: 'go.etcd.io/etcd/etcdutl/v3',
}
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
  // The measured processes import this file too, and must not load the harness.
  const { installConda } = await import('../../test/support/install.ts')
  const program = join(await installConda('bench-redis', REDIS), 'redis-server')
  const fixture = (name) =>
    join(root, `packages/memberlist/test/links/fixtures/trusted-${name}.pem`)
  const files = ['--tls-cert-file', fixture('certificate'), '--tls-key-file', fixture('key')]
  return startServer(program, [
    ...['--bind', '127.0.0.1', '--save', '', '--dir', folder],
    ...['--client-output-buffer-limit', 'pubsub 0 0 0'],
    ...(withTls ? [...files, '--tls-auth-clients', 'no', '--port', '0', '--tls-port'] : ['--port']),
  ])
}

export function startNats() {
  return startServer(buildPeer('nats-server'), ['--addr', '127.0.0.1', '--port'])
}

/** Returns the program's path. Go rebuilds a program only if its version has changed. */
export function buildPeer(name) {
  const path = join(folder, name)
  const build = ['build', '-o', path, GO_PACKAGES[name]]
  execFileSync('go', build, { cwd: join(root, 'bench/peers'), stdio: 'inherit' })
  return path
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
