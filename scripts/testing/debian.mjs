// Programs of Debian that suites run beside ours: found, or installed where that can be done.
import { execFile } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'

const run = promisify(execFile)

/** Package of each program. */
const PACKAGES = {
  chromium: 'chromium',
  'chromium-headless-shell': 'chromium-headless-shell',
  conntrack: 'conntrack',
  containerd: 'containerd',
  curl: 'curl',
  docker: 'docker.io',
  dockerd: 'docker.io',
  gcc: 'build-essential',
  haproxy: 'haproxy',
  'host-local': 'containernetworking-plugins',
  ip: 'iproute2',
  iptables: 'iptables',
  java: 'default-jre-headless',
  ld: 'binutils',
  'mariadbd-safe': 'mariadb-server',
  mmdebstrap: 'mmdebstrap',
  nft: 'nftables',
  openssl: 'openssl',
  'prometheus-alertmanager': 'prometheus-alertmanager',
  pg_createcluster: 'postgresql',
  pgbouncer: 'pgbouncer',
  ping: 'iputils-ping',
  prometheus: 'prometheus',
  ps: 'procps',
  promtool: 'prometheus',
  'redis-server': 'redis-server',
  serf: 'serf',
  setpriv: 'util-linux',
  strace: 'strace',
  'systemd-analyze': 'systemd',
  unshare: 'util-linux',
  wine: 'wine',
  wrk: 'wrk',
}

/** Asked by the packages' scripts whether their services may start: not while this is there. */
const POLICY = '/usr/sbin/policy-rc.d'

/** Where Debian puts the network plugins of containers, such as host-local. */
const CNI = '/usr/lib/cni'

/** The path of a program, or undefined when it is not installed. */
export function find(program) {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/bin', '/usr/sbin', CNI]
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path))
}

/** Why a test cannot run with that program, or false. */
export function missing(program) {
  if (find(program) !== undefined) return false
  return `${program} is not installed (Debian: apt-get install ${PACKAGES[program]})`
}

/**
 * Installs those of the programs that are missing.
 * @returns for people: what was installed, or why not; undefined when all was there
 */
export async function install(...programs) {
  const wanted = programs.filter((program) => find(program) === undefined)
  if (wanted.length === 0) return undefined
  const names = wanted.map((program) => PACKAGES[program])
  if (find('apt-get') === undefined) return `${names.join(', ')}: not here, and there is no apt-get`
  if (process.getuid() !== 0) return `${names.join(', ')}: not here, and installing needs root`
  try {
    await withoutServices(async () => {
      await run('apt-get', ['update'])
      await run('apt-get', ['install', '--yes', '--no-install-recommends', ...names])
    })
    return `${names.join(', ')}: installed with apt-get`
  } catch (error) {
    const [reason] = (error.stderr || error.message).trim().split('\n').slice(-1)
    return `${names.join(', ')}: apt-get could not install them: ${reason}`
  }
}

async function withoutServices(work) {
  const isOurs = !existsSync(POLICY)
  if (isOurs) writeFileSync(POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755 })
  try {
    await work()
  } finally {
    if (isOurs) rmSync(POLICY)
  }
}
