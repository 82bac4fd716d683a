import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { ON_SOURCES } from './support/process.ts'

/** This check needs Go, which an empty PATH hides. */
function checkWithoutGo(CI: string) {
  const words = [...ON_SOURCES, 'scripts/check.mjs', 'migration-table']
  const options = { cwd: join(import.meta.dirname, '..'), env: { CI, PATH: '' } }
  return spawnSync(process.execPath, words, { ...options, encoding: 'utf8' })
}

describe.runIf(process.platform === 'linux')(
  'a check that cannot run',
  { timeout: 120_000 },
  () => {
    it('fails in CI', () => {
      const { status, stdout } = checkWithoutGo('true')
      expect(stdout).toMatch(/Could not run: .*needs Go\n.*\n0 passed, 1 failed\n$/)
      expect(status).toBe(1)
    })

    it('is named with its reason elsewhere', () => {
      const { status, stdout } = checkWithoutGo('')
      expect(stdout).toMatch(
        /SKIPPED migration-table: .*needs Go\n0 passed, 0 failed, 1 skipped\n$/,
      )
      expect(status).toBe(0)
    })
  },
)
