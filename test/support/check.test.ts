// @module-tag slow

import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { IDLE, schedule } from '../../scripts/check/schedule.ts'
import { firstSeed } from '../../scripts/check/seeds.ts'
import { table } from '../../scripts/check/table.mjs'
import { lockVersions } from '../../scripts/check/versions.ts'
import { needs } from './platform.ts'
import { ON_SOURCES } from './process.ts'

/** This check needs Go, which an empty PATH hides. */
function checkWithoutGo(CI: string) {
  const words = [...ON_SOURCES, 'scripts/check.mjs', 'migration-table']
  const options = { cwd: join(import.meta.dirname, '../..'), env: { CI, PATH: '' } }
  return spawnSync(process.execPath, words, { ...options, encoding: 'utf8' })
}

describe('a check that cannot run', { timeout: 120_000 }, () => {
  beforeEach(() => needs('checks'))

  it('fails in CI', () => {
    const { status, stdout } = checkWithoutGo('true')
    expect(stdout).toMatch(/Could not run: .*needs Go\n.*\n0 passed, 1 failed\n$/)
    expect(status).toBe(1)
  })

  it('is reported as skipped, with its reason, outside CI', () => {
    const { status, stdout } = checkWithoutGo('')
    expect(stdout).toMatch(/SKIPPED migration-table: .*needs Go\n0 passed, 0 failed, 1 skipped\n$/)
    expect(status).toBe(0)
  })
})

describe('a run of all checks', () => {
  function startOn(date, { isNightly }) {
    onTestFinished(() => void vi.useRealTimers().unstubAllEnvs())
    vi.setSystemTime(date)
    vi.stubEnv('CHECK_ALL', '1').stubEnv('CHECK_NIGHTLY', isNightly ? '1' : '')
    vi.stubEnv('npm_config_before', undefined)
    lockVersions()
    return { seed: firstSeed(), publishedBefore: process.env.npm_config_before }
  }

  it('has the same seeds and packages on every day, as a release needs', () => {
    const first = startOn('2030-01-01', { isNightly: false })
    expect(first.publishedBefore).toBeDefined()
    expect(startOn('2031-02-03', { isNightly: false })).toEqual(first)
  })

  it('has new seeds and the newest packages at night', () => {
    const first = startOn('2030-01-01', { isNightly: true })
    expect(first.publishedBefore).toBeUndefined()
    expect(startOn('2030-01-02', { isNightly: true }).seed).toBe(first.seed + 1_000)
  })
})

it('the GitHub workflow runs every group of checks', () => {
  const file = join(import.meta.dirname, '../../.github/workflows/check.yml')
  const [, list] = /group:\n((?: +- \w+\n)+)/.exec(readFileSync(file, 'utf8'))
  const groups = Object.values(table).flatMap((checks) => checks.map(({ group }) => group))
  expect(new Set(list.match(/\w+/g))).toEqual(new Set(groups))
})

it.each(['build', 'unit-long', 'site', 'upgrade'])(
  'the CI schedule runs every check once and in order, even if %s is slow',
  async (late) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const namesOf = (checks) => checks.map(({ name }) => name)
    const plan = Object.entries(table).map(([list, checks]) => [list, namesOf(checks)])
    const runs = []
    const done = schedule(Object.fromEntries(plan), (name, niceness) => {
      const durationMs = name === late ? 1_000 : 1
      runs.push({ name, niceness, from: Date.now(), to: Date.now() + durationMs })
      return new Promise((resolve) => setTimeout(resolve, durationMs))
    })
    await Promise.all([done, vi.runAllTimersAsync()])
    expect(namesOf(runs).sort()).toEqual(namesOf(Object.values(table).flat()).sort())
    const runOf = (name) => runs.find((each) => each.name === name)
    for (const [earlier, later] of [
      ['build', 'real-hosts'],
      ['unit-long', 'examples'],
      ['site', 'site-pages'],
    ]) {
      expect(runOf(earlier).to).toBeLessThanOrEqual(runOf(later).from)
    }
    const { from, to } = runOf('chaos')
    const beside = runs.filter((each) => each.from < to && each.to > from && each.niceness < IDLE)
    expect(namesOf(beside)).toEqual(['chaos'])
  },
)
