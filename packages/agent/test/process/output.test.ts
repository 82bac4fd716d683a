// @module-tag slow

import { spawnSync } from 'node:child_process'
import { openSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { programs } from '../../../../scripts/testing/programs.mjs'
import { needs } from '../../../../test/support/platform.ts'

const main = join(await programs(), 'hearsay.js')

describe('A command', () => {
  test('exits with 1 if its output cannot be written because the disk is full', () => {
    needs('/dev/full')
    const { status, stderr } = spawnSync(process.execPath, [main, 'keygen'], {
      stdio: ['ignore', openSync('/dev/full', 'w'), 'pipe'],
      encoding: 'utf8',
    })
    expect(stderr).toMatch(/^hearsay: The output could not be written: ENOSPC/)
    expect(status).toBe(1)
  })
})
