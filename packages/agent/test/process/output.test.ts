// @module-tag slow

import { execFile, spawnSync } from 'node:child_process'
import { openSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { openNativeStore } from '@hearsay/kv'
import { describe, expect, onTestFinished, test } from 'vitest'
import { programs } from '../../../../scripts/testing/programs.mjs'
import { needs } from '../../../../test/support/platform.ts'
import { listening } from '../commands/listening.ts'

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

test('`kv export /dev/stdout` prints only the backup, which `kv import /dev/stdin` takes', async () => {
  needs('/dev/full')
  const store = await openNativeStore()
  onTestFinished(() => store[Symbol.asyncDispose]())
  await store.put('a', Buffer.from('1'))
  const { environment } = await listening({ store })
  async function kv(words, input) {
    const env = { ...process.env, ...environment }
    const running = promisify(execFile)(process.execPath, [main, 'kv', ...words], { env })
    running.child.stdin.end(input)
    return (await running).stdout
  }
  const backup = await kv(['export', '/dev/stdout'])
  expect(backup).toBe(await kv(['export', '-']))
  expect(JSON.parse(await kv(['import', '/dev/stdin'], backup)).keys).toBe(1)
})
