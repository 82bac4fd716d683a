import { spawnSync } from 'node:child_process'
import { runInterop } from '../../interop/run.mjs'
import { outcome, run, skip } from './commands.mjs'

export const hasGo = spawnSync('go', ['version']).status === 0

/** Real peers; the suite installs Debian's packages itself and says what is missing. */
export async function interop(...names) {
  if (!hasGo) return skip('interop needs Go (1.26 or newer): https://go.dev/dl')
  return runInterop(names)
}

/** Every exported name of the Go package has its row in the table for those who come from it. */
export async function migration() {
  if (!hasGo) return skip('the migration table is read from the Go module, which needs Go')
  const { code } = await run(process.execPath, ['interop/check-migration.mjs'])
  return outcome(code === 0)
}
