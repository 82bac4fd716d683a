import { install, missing } from '../testing/debian.mjs'
import { skip, typeScriptTool } from './commands.mjs'

/** The packages on Windows' own Node, which Wine runs on x64 only. */
export async function windows() {
  if (process.arch !== 'x64') return skip("Windows' Node needs an x64 machine")
  const installed = await install('wine', 'ld')
  if (missing('wine') || missing('ld')) return skip(installed)
  return await typeScriptTool('test/packaging/install/windows.ts')
}
