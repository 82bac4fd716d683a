// Builds the Go programs of interop/ into .cache/interop.

import { globSync, mkdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { modfileArguments, RELEASES } from '../../../../interop/releases.mjs'
import { QUICK_GO } from '../../../../scripts/testing/go.ts'
import { cached, root, runOutside } from '../../../support/index.ts'

const sources = join(root, 'interop')
const GO = ['env', ...Object.entries(QUICK_GO).map((pair) => pair.join('=')), 'go']

/** The path of a program, built with a release of memberlist unless no source has changed. */
export async function build(program, release = RELEASES[0]) {
  const flags = ['-C', program, '-buildvcs=false', ...modfileArguments(release)]
  const folder = await cached(`interop/${program}-${release}`, [String(lastChange())], (into) =>
    runOutside([...GO, 'build', ...flags, '-o', join(into, program)], sources),
  )
  return join(folder, program)
}

/**
 * Whether the module proxy refuses a module that the program needs. Some proxies serve no very old
 * releases, and no forks. Only a successful download is cached, so the next run asks again after a
 * refusal.
 */
export async function isRefused(program, release = RELEASES[0]) {
  const list = [
    ...GO,
    'list',
    '-C',
    program,
    '-deps',
    '-buildvcs=false',
    ...modfileArguments(release),
  ]
  try {
    await cached(`interop/modules-${program}-${release}`, list, async (into) => {
      mkdirSync(into, { recursive: true })
      await runOutside(list, sources)
    })
    return false
  } catch (error) {
    if (error.message.includes('403 Forbidden')) return true
    throw error
  }
}

/** The path of a release of Serf's own command. */
export async function installSerf(release) {
  const module = `github.com/hashicorp/serf/cmd/serf@${release}`
  const folder = await cached(`interop/serf-${release}`, [module], (into) =>
    runOutside(['env', `GOBIN=${into}`, ...GO, 'install', module]),
  )
  return join(folder, 'serf')
}

function lastChange() {
  const files = globSync('**/*.{go,mod,sum}', { cwd: sources })
  return Math.max(...files.map((file) => statSync(join(sources, file)).mtimeMs))
}
