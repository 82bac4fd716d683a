import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

/** Runs an example to its end, and returns what it printed. */
export async function runExample(name, ...given) {
  const cwd = fileURLToPath(new URL('../../..', import.meta.url))
  const command = ['--import', './scripts/typescript.mjs', `examples/${name}/main.ts`, ...given]
  const { stdout } = await promisify(execFile)(process.execPath, command, { cwd, timeout: 120_000 })
  return stdout
}
