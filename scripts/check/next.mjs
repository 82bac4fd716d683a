import { cpSync, mkdirSync, mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { variants } from '../../test/support/variants.ts'
import { add, outcome, root, run } from './commands.mjs'

const suite = join(root, 'packages/toolkit/test/next')
/** The folders stay, since Next.js is large. By these, npm would take an old `hearsay` for this one. */
const outdated = ['node_modules/hearsay', 'node_modules/.package-lock.json', 'package-lock.json']
const hearsay = `file:${join(root, 'packages/toolkit')}`
const drivers = ['pg', 'mysql2', 'mongodb']
const npmFlags = ['--install-links', '--no-audit', '--no-fund', '--loglevel=error']

/** For each major: the applications to build, each with the flags that choose its bundler. */
const builds = {
  14: [['edge', '--no-lint']],
  15: [
    ['edge', '--no-lint'],
    ['edge', '--no-lint', '--turbopack'],
  ],
  16: variants(['app'], ['edge'], ['edge', '--webpack']),
}

/** `hearsay/next` in real applications: installed, built, and run as several processes. */
export async function next(majors = Object.keys(builds)) {
  return add(...(await Promise.all(majors.map(checkMajor))))
}

async function checkMajor(major) {
  const folder = join(root, `.cache/next-${major}`)
  mkdirSync(folder, { recursive: true })
  remove(folder, outdated)
  cpSync(join(suite, 'app/package.json'), join(folder, 'package.json'))
  const react = major === '14' ? 18 : 19
  const hosts = [`next@${major}`, `react@${react}`, `react-dom@${react}`]
  // Each install names every package, because a build replaces package.json and npm removes the rest.
  const install = (...more) =>
    run('npm', ['install', ...npmFlags, ...hosts, hearsay, ...more], { cwd: folder })
  const installed = await install()
  if (installed.code !== 0) return outcome(false)
  const results = []
  for (const build of builds[major]) {
    // The other builds show that hearsay needs no driver to be installed.
    const isStandalone = major === '16' && build[0] === 'edge'
    if (isStandalone) await install(...drivers)
    const isGood = await buildAndRun(folder, isStandalone, ...build)
    console.log(`Next.js ${major}, ${build.join(' ')}: ${isGood ? 'passed' : 'FAILED'}`)
    results.push(outcome(isGood))
  }
  return add(...results)
}

async function buildAndRun(folder, isStandalone, application, ...flags) {
  remove(folder, ['app', 'pages', '.next', 'proxy.js', 'middleware.js'])
  // `edge` has only the routes in which it differs from `app`.
  cpSync(join(suite, 'app/app'), join(folder, 'app'), { recursive: true })
  cpSync(join(suite, application), folder, { recursive: true })
  const price = join(folder, 'price')
  writeFileSync(price, 'built')
  const env = {
    ...process.env,
    PRICE_FILE: price,
    NEXT_TELEMETRY_DISABLED: '1',
    STANDALONE: String(isStandalone),
  }
  const built = await run('npx', ['next', 'build', ...flags], { cwd: folder, env })
  if (built.code !== 0 || (isStandalone && !(await hasDrivers(folder)))) return false
  const { code } = await run(process.execPath, [join(suite, 'run.mjs'), folder, application])
  return code === 0
}

/** Whether the standalone output can load the drivers away from the project, as in an image. */
async function hasDrivers(folder) {
  using image = mkdtempDisposableSync(join(tmpdir(), 'hearsay-image-'))
  cpSync(join(folder, '.next/standalone'), image.path, { recursive: true, verbatimSymlinks: true })
  const requires = drivers.flatMap((name) => ['--require', name])
  const { code } = await run(process.execPath, [...requires, '--eval', '0'], { cwd: image.path })
  return code === 0
}

function remove(folder, paths) {
  for (const path of paths) rmSync(join(folder, path), { recursive: true, force: true })
}
