// Measures what the unit tests cover, and lists the source files of which they run nothing.
//   npm run coverage -- [FILE] [--project=together]
// Only the tests' own threads count, not the processes, workers and browsers that they start.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'

type Counts = Record<'statements' | 'functions', { total: number; covered: number }>

const root = join(import.meta.dirname, '../..')
const summary = join(root, 'coverage/coverage-summary.json')

/** Importing a file runs its top level, so a file with functions counts only if one was called. */
function isUnreached({ statements, functions }: Counts): boolean {
  const { total, covered } = functions.total > 0 ? functions : statements
  return total > 0 && covered === 0
}

const words = ['node_modules/vitest/vitest.mjs', 'run', '--coverage', ...process.argv.slice(2)]
process.exitCode = spawnSync(process.execPath, words, { cwd: root, stdio: 'inherit' }).status ?? 1

if (existsSync(summary)) {
  const files = JSON.parse(readFileSync(summary, 'utf8')) as Record<string, Counts>
  const unreached = Object.keys(files).filter(
    (file) => file !== 'total' && isUnreached(files[file]),
  )
  for (const file of unreached) console.log(relative(root, file))
  console.log(`No unit test reaches these ${unreached.length} files. See coverage/index.html.`)
}
