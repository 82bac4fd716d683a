// @module-tag slow
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { run } from '../commands/run.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { eventually, started } from './started.ts'

describe('An agent with neither --data-dir nor --in-memory', () => {
  test('refuses every kind of write, and serves the keys of the others', async () => {
    const writer = await started(['--in-memory'])
    await writer.put('price')
    const watcher = await started(['--join', writer.gossip])
    await eventually(async () => expect(await watcher.get('/v1/kv/price')).toBe(42))
    for (const call of [
      'PUT /v1/kv/price',
      'DELETE /v1/kv/price',
      'POST /v1/import',
      'GET /add?key=price&val=1',
      'GET /del?key=price',
    ]) {
      const [method, path] = call.split(' ')
      const answer = await fetch(`http://${watcher.http}${path}`, { method })
      expect([call, answer.status, (await answer.json()).code]).toEqual([
        call,
        501,
        'ERR_KV_UNSUPPORTED',
      ])
    }
    expect(await watcher.get('/v1/kv/price')).toBe(42)
  })

  test('names both remedies to a command that sends a large value', async () => {
    const file = join(temporaryDirectory(), 'value')
    writeFileSync(file, Buffer.alloc(16 * 2 ** 20))
    const { failure } = await (await started([])).command('kv', 'put', 'a', '--file', file)
    expect(failure?.hint).toMatch(/--data-dir.*--in-memory/)
  })

  test('says so once in its log', async () => {
    const agent = await started([])
    await agent.put('price')
    expect((await agent.stop()).match(/refuses writes.*--data-dir.*--in-memory/g)).toHaveLength(1)
  })
})

test.each([
  ['read-only', [], {}],
  ['read-only', [], { HEARSAY_IN_MEMORY: 'false' }],
  ['memory', ['--in-memory'], {}],
  ['memory', [], { HEARSAY_IN_MEMORY: '1' }],
  ['memory', ['--kv', 'go-example'], {}],
  ['none', ['--no-links'], {}],
])('/v1/config reports the store as %s with %j and %j', async (mode, flags, environment) => {
  expect((await (await started(flags, environment)).get('/v1/config')).store).toBe(mode)
})

test('A data directory wins over HEARSAY_IN_MEMORY', async () => {
  const start = [['--data-dir', temporaryDirectory()], { HEARSAY_IN_MEMORY: '1' }]
  const first = await started(...start)
  await first.put('price')
  await first.stop()
  expect(await (await started(...start)).get('/v1/kv/price')).toBe(42)
})

test('The flag --in-memory is refused beside a data directory', async () => {
  const io = fakeProcessIo({ environment: { HEARSAY_DATA_DIR: 'data' } })
  const { failure } = await run(['agent', '--check', '--in-memory'], io)
  expect(failure?.message).toBe('--in-memory and HEARSAY_DATA_DIR are both given; use one of them.')
})
