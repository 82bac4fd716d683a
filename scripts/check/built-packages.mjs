import { globSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { published } from '../javascript.mjs'
import { add, outcome, root, run, tool } from './commands.mjs'

const doors = [
  'hearsay',
  '@hearsay/memberlist',
  '@hearsay/memberlist/transport',
  '@hearsay/memberlist/internal',
  '@hearsay/memberlist/links',
  '@hearsay/memberlist/wire',
]

/** What a user of the packages meets: their doors, their command, the examples, on the built files. */
export async function builtPackages() {
  const results = []
  for (const door of doors) {
    const { code } = await run(process.execPath, ['--input-type=module', '-e', `import '${door}'`])
    results.push(outcome(code === 0))
  }
  const { code } = await run('npx', ['--no-install', 'hearsay', '--help'])
  results.push(outcome(code === 0))
  for (const example of examples()) {
    const { code } = await run(process.execPath, [join('examples', example)])
    results.push(outcome(code === 0))
  }
  return add(...results, avoidsUndici(), await rebuild())
}

function builtFiles() {
  const patterns = published.map((name) => `packages/${name}/dist/**/*.{js,cjs}`)
  return globSync(patterns, { cwd: root }).map((file) => join(root, file))
}

/**
 * An `import` of node:http reads all its exports. Those include `WebSocket`, whose getter
 * loads undici, and so slows every start.
 */
function avoidsUndici() {
  const pattern = /^import .*"node:http"/m
  const files = builtFiles().filter((file) => pattern.test(readFileSync(file, 'utf8')))
  for (const file of files) console.error(`${file} imports node:http, which loads undici.`)
  return outcome(files.length === 0)
}

/** Some checks build again while others load the packages, so that must leave every file alone. */
async function rebuild() {
  const files = builtFiles()
  const times = files.map((file) => statSync(file).mtimeMs)
  const built = await tool('scripts/javascript.mjs')
  const rewritten = files.filter((file, index) => statSync(file).mtimeMs !== times[index])
  for (const file of rewritten) console.error(`A second build has rewritten ${file}.`)
  return outcome(built.failed === 0 && rewritten.length === 0)
}

function examples() {
  return readdirSync(join(root, 'examples')).filter((file) => file.endsWith('.mjs'))
}
