// The web site, made of docs/ and of what the source says of itself.
//   npm run site           builds it into site/dist, and checks its links
//   npm run site -- --dev  serves it, and shows each change at once
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { brokenLinks } from './broken-links.mjs'

const root = join(import.meta.dirname, '..')
const site = join(root, 'site')

function run(command, args, cwd) {
  const shell = process.platform === 'win32' && command === 'npm'
  const { status } = spawnSync(command, args, { cwd, stdio: 'inherit', shell })
  if (status === 0) return
  console.error(`The site was not built: ${[command, ...args].join(' ')} failed.`)
  process.exit(1)
}

/** Its dependencies are its own, so that the tests need none of them. */
function install() {
  const lock = JSON.parse(readFileSync(join(site, 'package-lock.json'), 'utf8'))
  const { version } = lock.packages['node_modules/vitepress']
  const installed = join(site, 'node_modules/vitepress/package.json')
  if (existsSync(installed) && JSON.parse(readFileSync(installed, 'utf8')).version === version)
    return
  console.error('Installing what builds the site (npm ci) …')
  run('npm', ['ci', '--no-audit', '--no-fund', '--loglevel=error'], site)
}

const usage = `usage: npm run site [-- --dev]
Builds the website into site/dist. With --dev, it serves the site and shows each change at once.`
const flags = process.argv.slice(2)
if (flags.some((flag) => flag !== '--dev')) {
  console.error(usage)
  process.exit(flags.includes('--help') || flags.includes('-h') ? 0 : 2)
}

install()
run(process.execPath, ['--import', './scripts/typescript.mjs', 'site/generate/main.ts'], root)
const isServed = process.argv.includes('--dev')
run(process.execPath, ['node_modules/vitepress/bin/vitepress.js', isServed ? 'dev' : 'build'], site)
const broken = brokenLinks(join(site, 'dist'))
for (const each of broken) console.error(each)
if (broken.length > 0) {
  console.error(`${broken.length} links lead nowhere.`)
  process.exit(1)
}
console.log('The site is in site/dist, and all links between its pages hold.')
