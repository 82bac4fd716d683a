// Builds the Go programs here into .cache/interop, which git ignores.
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { modfileArguments, RELEASES } from './releases.mjs'

const here = fileURLToPath(new URL('.', import.meta.url))
const cache = fileURLToPath(new URL('../.cache/interop', import.meta.url))
const run = promisify(execFile)
const building = new Map()

export const SERF_RELEASE = 'v0.11.0'
const CONSUL_RELEASE = '1.7.3'

/** The peers that Debian does not have. */
export const programs = {
  serf: `${cache}/serf-${SERF_RELEASE}/serf`,
  dskit: `${cache}/dskit`,
  consul: `${cache}/consul/bin/consul`,
}

/** Prepares what the file of the suite with this name needs. */
export async function prepare(name) {
  const env = { ...process.env, CGO_ENABLED: '0' }
  if (name === 'dskit')
    await run('go', ['build', '-buildvcs=false', '-o', programs.dskit, '.'], {
      cwd: join(here, 'dskit'),
      env,
    })
  if (name === 'serf-layer' && !existsSync(programs.serf)) {
    const module = `github.com/hashicorp/serf/cmd/serf@${SERF_RELEASE}`
    await run('go', ['install', module], {
      env: { ...env, GOBIN: `${cache}/serf-${SERF_RELEASE}` },
    })
  }
  if (name === 'consul' && !existsSync(programs.consul)) {
    const command = [
      'create',
      '-y',
      '-p',
      `${cache}/consul`,
      '-c',
      'conda-forge',
      `consul=${CONSUL_RELEASE}`,
    ]
    await run('micromamba', command).catch((error) => {
      // Without micromamba, the test says that it was skipped.
      if (error.code !== 'ENOENT') throw error
    })
  }
}

/**
 * The path of a program built with a release of memberlist, `peer` for one. Built only when a source
 * is newer than what is there; never twice at a time in one process.
 */
export function build(program, release = RELEASES[0]) {
  const name = `${program}-${release}`
  let path = building.get(name)
  if (path === undefined) {
    path = buildNow(program, release, join(cache, name))
    building.set(name, path)
    path.catch(() => building.delete(name))
  }
  return path
}

async function buildNow(program, release, path) {
  if (newest(here) < modified(path)) return path
  mkdirSync(cache, { recursive: true })
  // Renamed into place, so that another process never starts half a program.
  const fresh = `${path}.${process.pid}`
  const command = ['build', ...modfileArguments(release), '-o', fresh, `./${program}`]
  await run('go', command, { cwd: here })
  renameSync(fresh, path)
  return path
}

/** When the last of the Go sources and module files was changed; milliseconds. */
function newest(directory) {
  let latest = 0
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) latest = Math.max(latest, newest(path))
    else if (/\.(go|mod|sum)$/.test(entry.name)) latest = Math.max(latest, modified(path))
  }
  return latest
}

function modified(path) {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
}
