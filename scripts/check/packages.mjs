import { install, missing } from '../debian.mjs'
import { outcome, run, skip, typeScriptTool } from './commands.mjs'

const SUMMARY = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/

/** A release without its last steps: the packages are installed and used in an empty project. */
export async function packages() {
  const { code, lines } = await run(process.execPath, [
    'scripts/release.mjs',
    'minor',
    '--dry-run',
    '--built',
  ])
  const summary = lines.map((line) => SUMMARY.exec(line)).findLast((found) => found !== null)
  if (summary === undefined) return outcome(false)
  const [passed, failed, skipped] = summary.slice(1).map((digits) => Number(digits ?? 0))
  return { passed, failed: failed === 0 && code !== 0 ? 1 : failed, skipped }
}

/** The packages on Windows' own Node, which Wine runs on x64 only. */
export async function windows() {
  if (process.arch !== 'x64') return skip("Windows' Node needs an x64 machine")
  const installed = await install('wine')
  if (missing('wine')) return skip(installed)
  return await typeScriptTool('test/install/windows.ts')
}
