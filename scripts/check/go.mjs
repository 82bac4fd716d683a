import { spawnSync } from 'node:child_process'
import { QUICK_GO } from '../testing/go.ts'
import { outcome, run, skip } from './commands.mjs'

export const hasGo = spawnSync('go', ['version']).status === 0

/** Every exported name of the Go package has its row in the table for those who come from it. */
export async function migration() {
  if (!hasGo) return skip('the migration table is read from the Go module, which needs Go')
  const env = { ...process.env, ...QUICK_GO }
  const { code } = await run(process.execPath, ['interop/check-migration.mjs'], { env })
  return outcome(code === 0)
}
