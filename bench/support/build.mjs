// Builds what is measured: the Go program here, and the library when its sources are newer.
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

const at = (path) => join(import.meta.dirname, path)
const root = at('../..')

/** The path of the Go program. */
export function buildGo() {
  const path = join(root, '.cache/bench/bench-go')
  if (newest(at('../go'), /\.(go|mod|sum)$/) < modified(path)) return path
  mkdirSync(join(root, '.cache/bench'), { recursive: true })
  execFileSync('go', ['build', '-o', path, '.'], { cwd: at('../go'), stdio: 'inherit' })
  return path
}

/** A build leaves unchanged files alone, so the sources can still look newer after it. */
let isBuilt = false

/** The folder with the built library, `packages/memberlist/dist` unless another is given. */
export function buildLibrary(given) {
  if (given !== undefined) return given
  const library = join(root, 'packages/memberlist')
  if (
    !isBuilt &&
    newest(join(library, 'src'), /\.ts$/) > modified(join(library, 'dist/index.js'))
  ) {
    execFileSync(process.execPath, [join(root, 'scripts/javascript.mjs')], { stdio: 'inherit' })
  }
  isBuilt = true
  return join(library, 'dist')
}

/** When the last of these files was changed; milliseconds. */
function newest(directory, names) {
  let latest = 0
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (!names.test(name)) continue
    latest = Math.max(latest, modified(join(directory, name)))
  }
  return latest
}

function modified(path) {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
}
