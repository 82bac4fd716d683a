// What a project does with the packages, run as it would be there.
import { spawn, spawnSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { complaint, emptyProject } from './project.mjs'

const WITHIN_MS = 90_000

/** In a user namespace, the real root could no longer enter another user's home. */
const ownRoot = process.getuid?.() === 0 ? [] : ['--map-root-user']
const OWN_NETWORK = [...ownRoot, '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']

/** The programs use the default ports, so each gets a network of its own where Linux allows it. */
export function isolatedPrograms(folder) {
  if (spawnSync('unshare', [...OWN_NETWORK, 'true']).status !== 0) return programs(folder)
  return programs(folder).map(([what]) => [
    what,
    () =>
      complaint(folder, 'unshare', [...OWN_NETWORK, process.execPath, import.meta.filename, what]),
  ])
}

/** Each as what it shows, and a function that gives what is wrong. */
function programs(folder) {
  const node = process.execPath
  const bundle = (format, file) => async () => {
    const problem = await complaint(folder, node, ['bundle.cjs', format, file])
    if (problem !== '') return problem
    // Where it finds no package.
    const elsewhere = emptyProject()
    copyFileSync(join(folder, file), join(elsewhere, file))
    return await threeForget(elsewhere, node, [file])
  }
  return [
    ['require and import give one copy', () => complaint(folder, node, ['copies.cjs'])],
    ['no Next.js, or one that is too new', () => complaint(folder, node, ['no-next.cjs'])],
    ['three processes, by require', () => threeForget(folder, node, ['cache.cjs'])],
    [
      'three processes, compiled by TypeScript 5.6 under node10',
      () => threeForget(folder, node, ['built-5.6-node10/cache.js']),
    ],
    ['three processes, a CommonJS bundle by esbuild', bundle('cjs', 'shop.cjs')],
    ['three processes, a module bundle by esbuild', bundle('esm', 'shop.mjs')],
    [
      'Jest',
      () =>
        complaint(folder, node, [
          'node_modules/jest/bin/jest.js',
          '--testTimeout=60000',
          '.test.cjs',
        ]),
    ],
    ['node --test', () => complaint(folder, node, ['--test', 'failover.test.cjs'])],
    [
      'Vitest',
      () =>
        complaint(folder, node, [
          'node_modules/vitest/vitest.mjs',
          'run',
          'cache.test.mjs',
          'failover.test.cjs',
          '--globals',
          '--testTimeout=60000',
        ]),
    ],
  ]
}

/** Starts a program three times; each must forget its price, and end when it is told to. */
async function threeForget(folder, command, args) {
  // The default file keeps the claim of an earlier run, so each run has a temporary folder of its own.
  const temporary = mkdtempSync(join(tmpdir(), 'hearsay-'))
  const env = { ...process.env, TMPDIR: temporary, TEMP: temporary }
  const runs = [1, 2, 3].map(() => start(folder, command, args, env))
  const outcomes = await Promise.all(runs.map(({ outcome }) => outcome))
  for (const { child } of runs) child.kill()
  await Promise.all(runs.map(({ closed }) => closed))
  rmSync(temporary, { recursive: true, force: true })
  return outcomes.filter((line) => line !== '0 prices left').join('\n')
}

function start(folder, command, args, env) {
  const child = spawn(command, args, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] })
  let errors = ''
  child.stderr.setEncoding('utf8').on('data', (text) => {
    errors += text
  })
  const closed = new Promise((resolve) => child.once('close', resolve))
  const outcome = new Promise((resolve) => {
    const timer = setTimeout(() => resolve(`nothing within ${WITHIN_MS} ms. ${errors}`), WITHIN_MS)
    createInterface({ input: child.stdout }).once('line', resolve)
    child.once('error', (error) => resolve(error.message))
    child.once('close', (code) => resolve(`ended with ${code}. ${errors}`))
    closed.then(() => clearTimeout(timer))
  })
  return { child, closed, outcome }
}

if (import.meta.main) {
  const problem = await new Map(programs(process.cwd())).get(process.argv[2])()
  process.stderr.write(problem)
  process.exitCode = problem === '' ? 0 : 1
}
