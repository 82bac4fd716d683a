// Regenerates packages/memberlist/test/fixtures/golden from the real memberlist: `node interop/golden.mjs`.
// Needs Go. Nonces, order and timing differ from run to run, so that the files do too; what they
// hold, and that nothing is missing, is checked by the program that writes them.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readdirSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { modfileArguments, RELEASES } from './releases.mjs'

const fixtures = join(import.meta.dirname, '../packages/memberlist/test/fixtures/golden')
const MAX_BYTES = 2 * 1024 * 1024

mkdirSync(fixtures, { recursive: true })
using fresh = mkdtempDisposableSync(join(fixtures, 'new-'))
for (const release of RELEASES) run(release, 'captures')
run(RELEASES[0], 'codecs')
const files = readdirSync(fresh.path)
const bytes = files.reduce((sum, file) => sum + statSync(join(fresh.path, file)).size, 0)
if (bytes > MAX_BYTES) {
  throw new Error(`the vectors are ${bytes} bytes, more than the ${MAX_BYTES} that are welcome`)
}
for (const file of files) renameSync(join(fresh.path, file), join(fixtures, file))
process.stderr.write(`${files.length} files, ${bytes} bytes\n`)

function run(release, table) {
  const command = ['run', ...modfileArguments(release), './golden', table, fresh.path]
  execFileSync('go', command, { cwd: import.meta.dirname, stdio: 'inherit' })
}
