// A real Docker daemon inside the namespaces of a suite. Its bridges, firewall rules, mounts and
// containers end with them, and nothing that it runs has a route out.
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import {
  defer,
  type Environment,
  installConda,
  installDebian,
  Process,
  root,
  run,
  temporaryFolder,
} from '../../support/index.ts'
import { isIsolated } from '../../support/isolation.ts'
import type { BaseImage } from './base-image.ts'

const CONTROL_GROUPS = '/sys/fs/cgroup'

/** Runs a client's command and returns its stdout. Rejects unless it exits with 0. */
export type Client = (...args: string[]) => Promise<string>

export interface Engine {
  /** A copy of the repository's files, as in a fresh clone. Clients run in it. */
  readonly checkout: string
  readonly docker: Client
  /** The same call as a command line, for a `Process`. */
  command(...args: string[]): string[]
  /** Runs a script that calls `docker` and `docker compose`. */
  shell(script: string, cwd: string): Promise<string>
  /** The client for one Compose file. Its containers and volumes go when the test ends. */
  compose(file: string, variables?: Environment): Client
}

/** Starts a daemon that has these images. It stops when the test, or the file, ends. */
export async function startEngine(images: readonly BaseImage[]): Promise<Engine> {
  if (!isIsolated) throw new Error('Docker would change the network of this machine.')
  await installDebian('iptables')
  const dockerd = await installDebian('dockerd')
  const client = await installDebian('docker')
  const compose = join(await installConda('compose', 'docker-compose=2'), 'docker-compose')
  const folder = temporaryFolder()
  const checkout = await copyOfRepository(join(folder, 'checkout'))
  const env = {
    DOCKER_HOST: await startDaemon(dockerd, folder),
    DOCKER_CONFIG: join(folder, 'client'),
    // BuildKit would ask a registry about the base image.
    DOCKER_BUILDKIT: '0',
  }
  const plugins = join(env.DOCKER_CONFIG, 'cli-plugins')
  mkdirSync(plugins, { recursive: true })
  symlinkSync(compose, join(plugins, 'docker-compose'))
  const docker: Client = (...args) => run([client, ...args], { env, cwd: checkout })
  for (const { name, tarball, changes } of images) {
    await docker('import', ...changes.flatMap((each) => ['--change', each]), tarball, name)
  }
  return {
    checkout,
    docker,
    command: (...args) => [client, '--host', env.DOCKER_HOST, ...args],
    shell: (script, cwd) => run(['sh', '-c', script], { env, cwd }),
    compose(file, variables) {
      const options = { env: { ...env, ...variables }, cwd: checkout }
      const call: Client = (...args) => run([compose, '--file', file, ...args], options)
      defer(async (hasFailed) => {
        if (hasFailed) console.log(await call('logs', '--tail', '30'))
        await call('down', '--volumes', '--timeout', '0')
      })
      return call
    },
  }
}

/** Returns the address of its socket. */
async function startDaemon(dockerd: string, folder: string): Promise<string> {
  const host = 'unix:///run/engine.sock'
  const group = basename(folder)
  const configuration = join(folder, 'daemon.json')
  const options = { hosts: [host], 'data-root': join(folder, 'data'), 'cgroup-parent': group }
  writeFileSync(configuration, JSON.stringify(options))
  // The daemon keeps a key there, whatever it is told.
  mkdirSync('/etc/docker', { recursive: true })
  await run(['mount', '-t', 'tmpfs', 'engine', '/etc/docker'])
  // No namespace removes control groups.
  defer(() => removeGroups(CONTROL_GROUPS, group))
  const daemon = new Process([dockerd, '--config-file', configuration])
  defer(() => daemon.stop())
  await daemon.printed('API listen on')
  return host
}

function removeGroups(path: string, name: string, isInside = false): void {
  const entries = existsSync(path) ? readdirSync(path, { withFileTypes: true }) : []
  for (const entry of entries.filter((each) => each.isDirectory())) {
    removeGroups(join(path, entry.name), name, isInside || entry.name === name)
  }
  if (isInside) rmdirSync(path)
}

async function copyOfRepository(folder: string): Promise<string> {
  const listing = ['git', 'ls-files', '--cached', '--others', '--exclude-standard']
  const files = (await run(listing, { cwd: root })).split('\n')
  for (const file of files.filter((each) => existsSync(join(root, each)))) {
    cpSync(join(root, file), join(folder, file))
  }
  return folder
}
