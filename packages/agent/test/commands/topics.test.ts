import { HearsayError } from 'hearsay'
import { describe, expect, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { listening } from './listening.ts'

ignoreStalls()

describe('hearsay pub', () => {
  test('publishes a JSON message, and accepts plain text without JSON quotes', async () => {
    const { ask, askOnTerminal, cluster } = await listening()
    const { stdout } = await ask(['pub', 'room/1', '{"id":7}'])
    expect(JSON.parse(stdout)).toEqual({ messages: 1, receivers: 2 })
    const told = await askOnTerminal(['pub', 'room/1', 'hello'])
    expect(told.stdout).toBe('1 message published to 2 processes.\n')
    await ask(['pub', 'room/1', '--text', '7'])
    expect(cluster.published).toEqual([{ id: 7 }, 'hello', '7'].map((data) => ['room/1', data]))
  })

  test('rejects a message that starts like JSON but is invalid', async () => {
    const { ask, cluster } = await listening()
    const { exitCode, failure } = await ask(['pub', 'a', '{"id":'])
    expect(exitCode).toBe(2)
    expect(failure?.message).toMatch(/^The data is not JSON: /)
    expect(cluster.published).toEqual([])
  })

  test('publishes each line of stdin, and stops at the first invalid line', async () => {
    const { ask, cluster } = await listening()
    const { exitCode, failure } = await ask(['pub', 'a'], '1\n\ntwo\n{"three"\n4')
    expect(exitCode).toBe(2)
    expect(failure?.message).toMatch(/^Line 4 is not JSON/)
    expect(cluster.published.map(([, data]) => data)).toEqual([1, 'two'])
    const { stdout } = await ask(['pub', 'a', '-', '--text'], '{\n[')
    expect(JSON.parse(stdout)).toEqual({ messages: 2, receivers: 2 })
  })

  test('publishes all of stdin as one binary message with --bytes', async () => {
    const { ask, cluster } = await listening()
    await ask(['pub', 'a', '--bytes'], '1\n2\n')
    expect(cluster.published).toEqual([['a', Uint8Array.from(Buffer.from('1\n2\n'))]])
  })
})

describe('hearsay sub', () => {
  test('prints one object per line, or only the data with --raw, and exits after --count messages', async () => {
    const { ask, cluster } = await listening()
    const all = ask(['sub', 'a', '--count', '2'])
    const raw = ask(['sub', 'a', '--count', '2', '--raw'])
    await cluster.listeners('a', 2)
    cluster.deliver('a', { id: 7 })
    cluster.miss('a')
    cluster.deliver('a', 'hello')
    expect(
      (await all).stdout
        .split('\n')
        .slice(0, -1)
        .map((line): unknown => JSON.parse(line)),
    ).toEqual([
      { event: 'message', from: 'api-1', data: { id: 7 } },
      { event: 'gap', from: 'api-1', reason: 'failed' },
      { event: 'message', from: 'api-1', data: 'hello' },
    ])
    const { exitCode, stderr, stdout } = await raw
    expect(exitCode).toBe(0)
    expect(stdout).toBe('{"id":7}\nhello\n')
    expect(stderr).toBe('Subscribed to a.\nMessages of api-1 may be missing (failed).\n')
  })
})

describe('hearsay ask', () => {
  test('prints the reply of the handler as JSON or as raw bytes', async () => {
    const { ask, cluster } = await listening()
    expect((await ask(['ask', 'bob', 'stock', '7'])).stdout).toBe('{"left":3}\n')
    cluster.answer = new Uint8Array([0, 255])
    const { bytes } = await ask(['ask', '--any', 'stock', '--bytes'], 'raw')
    expect(bytes).toEqual(Buffer.from([0, 255]))
    cluster.answer = 'text'
    expect((await ask(['ask', '--owner', 'k', 'stock', '--raw'])).stdout).toBe('text\n')
    expect(cluster.asked).toEqual([
      ['bob', 'stock', 7],
      [{ any: true }, 'stock', Uint8Array.from(Buffer.from('raw'))],
      [{ owner: 'k' }, 'stock', undefined],
    ])
  })

  test('exits with 1 and an error code if the handler fails', async () => {
    const { ask, cluster } = await listening()
    const thrown = { message: 'no such thing', code: 'E_NONE' }
    cluster.failure = new HearsayError('ERR_HANDLER', '"stock" failed: no such thing', thrown)
    const { exitCode, failure } = await ask(['ask', 'bob', 'stock'])
    expect(exitCode).toBe(1)
    expect(failure).toMatchObject({
      code: 'ERR_HANDLER',
      message: '"stock" failed: no such thing (E_NONE)',
    })
  })

  test.each([
    [['bob'], 'Give a member and the name'],
    [['--any', 'stock', '1', '2'], 'With --owner or --any'],
    [['--any', '--owner', 'k', 'stock'], '--owner and --any'],
  ])('rejects %j before it contacts the agent', async (words, message) => {
    const { ask, cluster } = await listening()
    const { exitCode, failure } = await ask(['ask', ...words])
    expect(exitCode).toBe(2)
    expect(failure?.message).toContain(message)
    expect(cluster.asked).toEqual([])
  })
})
