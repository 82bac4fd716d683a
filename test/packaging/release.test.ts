// @module-tag slow
// @module-tag all-only
// Runs the release script in a small repository with our manifests. The checks and the build that
// the script starts would take hours, so their stand-ins only print their names.
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { needs } from '../support/platform.ts'

const root = join(import.meta.dirname, '../..')
const COPIED = ['*package*.json', 'README.md', '*/src/version.ts', 'scripts/packages/release.mjs']
const STEPS = ['build/prepare.mjs', 'check.mjs', 'build.mjs', 'packages/test-tarballs.mjs']

function createRepository(news) {
  const cwd = mkdtempSync(join(tmpdir(), 'release-'))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  const env = { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null', npm_config_offline: 'true' }
  const options = { cwd, env, encoding: 'utf8' } as const
  const git = (...words) => execFileSync('git', words, options).trim()
  const read = (path) => readFileSync(join(cwd, path), 'utf8')
  const write = (path, text) => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true })
    writeFileSync(join(cwd, path), text)
  }
  const paths = execFileSync('git', ['ls-files', ...COPIED], { cwd: root, encoding: 'utf8' })
  for (const path of paths.trim().split('\n')) cpSync(join(root, path), join(cwd, path))
  for (const step of STEPS) write(`scripts/${step}`, `console.log('ran ${step}')`)
  for (const empty of ['typescript.mjs', 'surface/main.ts']) write(`scripts/${empty}`, '')
  write('CHANGELOG.md', `# Changelog\n\n## Unreleased\n\n${news}\n\n## 7.9.1 - 2020-01-01\n`)
  git('init', '--quiet')
  git('config', 'user.name', 'Test')
  git('config', 'user.email', 'test@example.com')
  git('remote', 'add', 'origin', JSON.parse(read('packages/toolkit/package.json')).repository.url)
  git('add', '.')
  git('commit', '--message', 'Start')
  const release = (...words) =>
    spawnSync(process.execPath, ['scripts/packages/release.mjs', ...words], options)
  return { git, read, release }
}

describe('npm run release', () => {
  beforeEach(() => needs('checks'))

  it('commits and tags the next version', () => {
    const { git, read, release } = createRepository('- A fix.')
    const { status, stdout, stderr } = release('minor')
    expect(status, stderr).toBe(0)
    expect(stdout).toContain('ran check.mjs')
    expect(git('describe')).toBe('v7.10.0')
    expect(git('status', '--porcelain')).toBe('')
    expect(read('CHANGELOG.md')).toMatch(/## Unreleased\n\n## 7\.10\.0 - .+\n\n- A fix/)
    expect(read('README.md')).toContain('hearsay-memberlist-7.10.0.tgz')
    expect(read('packages/agent/src/version.ts')).toContain("'7.10.0'")
    expect(JSON.parse(read('package-lock.json')).packages['packages/kv'].version).toBe('7.10.0')
  })

  it('promotes a release candidate, with its notes', () => {
    const { git, read, release } = createRepository('- A fix.')
    for (const version of ['7.10.0-rc.1', 'minor']) {
      const { status, stderr } = release(version)
      expect(status, stderr).toBe(0)
    }
    expect(git('describe')).toBe('v7.10.0')
    expect(read('CHANGELOG.md')).toMatch(/## Unreleased\n\n## 7\.10\.0 - .+\n\n- A fix/)
    expect(read('README.md')).toContain('hearsay-memberlist-7.10.0.tgz')
    expect(read('packages/agent/src/version.ts')).toContain("'7.10.0'")
  })

  it('changes nothing in a dry run', () => {
    const { git, release } = createRepository('- A fix.')
    expect(release('minor', '--dry-run').stdout).toContain('v7.10.0 could be released')
    expect(git('status', '--porcelain')).toBe('')
    expect(git('tag')).toBe('')
  })

  it('refuses an empty changelog before it runs the checks', () => {
    const { stdout, stderr } = createRepository('').release('minor')
    expect(stderr).toContain('nothing under "## Unreleased"')
    expect(stdout).not.toContain('ran check.mjs')
  })
})
