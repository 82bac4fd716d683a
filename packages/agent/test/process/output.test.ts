// @module-tag slow

import { execFile, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { openSync } from 'node:fs'
import { createServer } from 'node:http'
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

  test('says that the outcome is unknown if a signal ends its wait for a write', async () => {
    needs('signals')
    const server = createServer(() => child.kill('SIGTERM')).listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const words = ['kv', 'put', 'a', 'b', '--http', `127.0.0.1:${server.address().port}`]
    const running = promisify(execFile)(process.execPath, [main, ...words])
    const { child } = running
    await expect(running).rejects.toMatchObject({
      code: 143,
      stderr: expect.stringContaining('may have taken effect'),
    })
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
