// Builds the dashboard into packages/dashboard/dist; quick when nothing changed since the last time.
//   node scripts/build/dashboard.mjs [--force]
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

const folder = join(import.meta.dirname, '../../packages/dashboard')
/** What the page is made of; the lock file stands for the libraries in it. */
const sources = [
  ...['src', 'public', 'index.html', 'vite.config.mjs', 'compressed.mjs'],
  '../input/src',
  '../../package-lock.json',
]

export async function buildDashboard({ force = false } = {}) {
  const page = join(folder, 'dist/index.html')
  const isFresh = existsSync(page) && statSync(page).mtimeMs >= newest(sources)
  if (isFresh && !force) return
  const { build } = await import('vite')
  await build({ root: folder, configFile: join(folder, 'vite.config.mjs'), logLevel: 'warn' })
}

function newest(paths) {
  return Math.max(...paths.map((path) => newestIn(join(folder, path))))
}

/** When anything below a path was changed last; a file that is gone changes its folder. */
function newestIn(path) {
  const status = statSync(path)
  if (!status.isDirectory()) return status.mtimeMs
  // With `withFileTypes`, Node skips the folders that OneDrive has synced, since they look like links.
  const names = readdirSync(path, { recursive: true, encoding: 'utf8' })
  return Math.max(status.mtimeMs, ...names.map((name) => statSync(join(path, name)).mtimeMs))
}

if (import.meta.main) {
  await buildDashboard({ force: process.argv.includes('--force') })
}
