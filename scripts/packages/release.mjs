// Makes a release: one version for all packages, the changelog, the tarballs with all checks, a tag.
//   npm run release -- major|minor|patch|1.2.3 [--dry-run]
// It first runs `npm run check -- --all`. With --dry-run it checks only the tarballs, and changes nothing.
// It never publishes: CI does, once the tag is there.
import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

const root = join(import.meta.dirname, '../..')
const steps = ['major', 'minor', 'patch']

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { 'dry-run': { type: 'boolean', default: false } },
})
const isDryRun = values['dry-run']
const read = (path) => readFileSync(join(root, path), 'utf8')
const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim()

function fail(...lines) {
  for (const line of lines) console.error(line)
  process.exit(1)
}

/** The changelog knows it, and prereleases do not count. The manifests may have the next number. */
const lastRelease = () => /^## (\d+\.\d+\.\d+) /m.exec(read('CHANGELOG.md'))[1]

/** The next version after one, or the one that is asked for. */
function nextVersion(last, wanted = '') {
  const index = steps.indexOf(wanted)
  if (index < 0) {
    if (/^\d+\.\d+\.\d+(-[0-9a-z.]+)?$/.test(wanted)) return wanted
    fail(`Which version? Say major, minor, patch or one like 1.2.3, not "${wanted}".`)
  }
  const numbers = last.split('.').map(Number)
  return numbers
    .map((number, at) => (at < index ? number : at === index ? number + 1 : 0))
    .join('.')
}

/** package.json of each package, with that version for itself and for the others of ours. */
function manifestsAt(version) {
  return readdirSync(join(root, 'packages')).map((folder) => {
    const path = `packages/${folder}/package.json`
    const manifest = JSON.parse(read(path))
    manifest.version = version
    for (const kind of ['dependencies', 'devDependencies', 'peerDependencies']) {
      for (const name of Object.keys(manifest[kind] ?? {})) {
        const isOurs = name === 'hearsay' || name.startsWith('@hearsay/')
        if (isOurs) manifest[kind][name] = `^${version}`
      }
    }
    return [path, `${JSON.stringify(manifest, null, 2)}\n`]
  })
}

/** The other files that name the version: the command, the root package, and install steps. */
function mentionsAt(current, version) {
  const before = `(hearsay[a-z-]*[-:]|const version = '|^  "version": ")`
  const mention = new RegExp(before + RegExp.escape(current), 'gm')
  const places = ['*.md', 'deploy/*.yaml', 'package.json', 'packages/agent/src/version.ts']
  return git('ls-files', ...places, ':!CHANGELOG.md', ':!*upgrading.md')
    .split('\n')
    .map((path) => [path, read(path).replace(mention, (_, start) => start + version)])
    .filter(([path, text]) => text !== read(path))
}

/**
 * What waited under "Unreleased" is what this release brings. A prerelease leaves the notes there,
 * since the release that follows it brings the same changes.
 */
function changelogAt(version) {
  const news = read('CHANGELOG.md')
    .split(/^## /m)
    .find((part) => part.startsWith('Unreleased'))
  if (!news?.replace('Unreleased', '').trim())
    fail('CHANGELOG.md has nothing under "## Unreleased". Write what changes for users.')
  if (version.includes('-')) return []
  const today = new Date().toISOString().slice(0, 10)
  const heading = `## Unreleased\n\n## ${version} - ${today}\n`
  return [['CHANGELOG.md', read('CHANGELOG.md').replace('## Unreleased\n', heading)]]
}

/** Provenance names the repository, so a release is made from that one. */
function checkRepository(tag) {
  if (git('tag', '--list', tag) !== '') fail(`The tag ${tag} is there already.`)
  if (isDryRun) return
  if (git('status', '--porcelain') !== '')
    fail('There are changes that are not committed. Commit them first.')
  const { url } = JSON.parse(read('packages/toolkit/package.json')).repository
  const origin = spawnSync('git', ['remote', 'get-url', 'origin'], { cwd: root, encoding: 'utf8' })
  const path = /github\.com[/:](.+?)(\.git)?$/
  if (path.exec(origin.stdout.trim())?.[1] !== path.exec(url)?.[1]) {
    fail(
      `The packages say that they come from ${url}, but "origin" is ${origin.stdout.trim() || 'not set'}.`,
      'Correct `repository` in packages/*/package.json, or release from there.',
    )
  }
}

function runScript(...command) {
  const { status } = spawnSync(process.execPath, command, { cwd: root, stdio: 'inherit' })
  if (status === 0) return
  fail(
    'No release: the messages above say why.',
    ...(isDryRun ? [] : ['Nothing is committed. `git restore .` takes back the new version.']),
  )
}

const current = JSON.parse(read('packages/toolkit/package.json')).version
const version = nextVersion(lastRelease(), positionals[0])
const tag = `v${version}`
checkRepository(tag)
const changes = [...manifestsAt(version), ...mentionsAt(current, version), ...changelogAt(version)]
if (!isDryRun) runScript('--import', './scripts/typescript.mjs', 'scripts/check.mjs', '--all')
console.log(`${tag} changes ${changes.map(([path]) => path).join(', ')}`)
if (!isDryRun) {
  for (const [path, text] of changes) writeFileSync(join(root, path), text)
  execFileSync('npm', ['install', '--package-lock-only', '--omit-lockfile-registry-resolved'], {
    cwd: root,
    stdio: 'inherit',
    shell: process.platform === 'win32',
  })
}

runScript('scripts/build.mjs')
runScript('scripts/packages/test-tarballs.mjs', '--short')
if (isDryRun) console.log(`Dry run: ${tag} could be released. Nothing was changed.`)
else {
  runScript('--import', './scripts/typescript.mjs', 'scripts/surface/main.ts', '--write')
  git('commit', '--all', '--message', `Release ${version}`)
  git('tag', '--annotate', tag, '--message', `Release ${version}`)
  console.log(`${tag} is committed and tagged here. CI publishes it after this:`)
  console.log('  git push --follow-tags')
}
