import { once } from 'node:events'
import { createServer } from 'node:http'
import { Readable } from 'node:stream'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { ApiClient } from '../../src/cli/client/api-client.ts'
import { agentHeader } from '../../src/contract/agent-header.ts'
import { headerLine, lastLine, partOf } from '../../src/contract/export-format.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { run } from './run.ts'

ignoreStalls()

async function serverAt(listener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return { at: `127.0.0.1:${server.address().port}` }
}

/** Nothing listens on this port. A port that was only just freed could be given to another socket. */
const CLOSED = '127.0.0.1:1'

const drop = (request) => request.socket.destroy()
const answer = (response, status, json) =>
  response.writeHead(status, { [agentHeader]: 'true' }).end(JSON.stringify(json))
const failureOf = async (line, at, io?) =>
  (await run([...line.split(' '), '--http', at, '-o', 'json'], io)).failure

const unknown = {
  exitCode: 3,
  code: 'ERR_OUTCOME_UNKNOWN',
  message: expect.stringContaining('may have taken effect'),
  hint: expect.not.stringContaining('hearsay agent'),
}

describe.each([
  'kv put a b --if-absent',
  'kv del a',
  'map set prices a 1',
  'map del prices a',
  'limit reset logins a',
  'pub news hello',
  'ask bob edit',
  'broadcast hello',
  'send bob hello',
  'join 127.0.0.1:1',
  'leave',
  'forget bob',
  'keys add 4iEFn5+e60cyVDh8Nev1UA==',
])('`%s`', (line) => {
  test('says that the request was not sent if the connection is refused', async () => {
    expect(await failureOf(line, CLOSED)).toMatchObject({
      code: 'ERR_UNREACHABLE',
      message: expect.stringContaining('was not sent'),
    })
  })

  test('says that the outcome is unknown if the connection breaks', async () => {
    expect(await failureOf(line, (await serverAt(drop)).at)).toMatchObject(unknown)
  })
})

describe('The outcome of a change', () => {
  test.each([
    ['no answer comes in time', () => {}],
    ['the answer stalls', (_, response) => response.write('{')],
    ['a proxy answers 504', (_, response) => response.writeHead(504).end()],
  ])('is unknown if %s', async (_, listener) => {
    const { at } = await serverAt(listener)
    expect(await failureOf('kv put a b --timeout 150ms', at)).toMatchObject(unknown)
  })

  test.each([
    ['ERR_TIMEOUT', true],
    ['ERR_MEMBER_GONE', true],
    ['ERR_INTERNAL', true],
    ['ERR_KV_TIMEOUT', false],
  ])('that the agent answers with %s is unknown: %s', async (code, isUnknown) => {
    const { at } = await serverAt((_, response) => answer(response, 504, { code, detail: 'No.' }))
    const failure = await failureOf('map set prices a 1', at)
    expect([failure.code, failure.exitCode]).toEqual([code, 1])
    expect(failure.message.includes('outcome is unknown')).toBe(isUnknown)
    expect((await failureOf('map get prices a', at)).message).toBe('No.')
  })

  test('is known if the agent did not get the whole request in time', async () => {
    const problem = { code: 'ERR_TIMEOUT', detail: 'Too slow.' }
    const { at } = await serverAt((_, response) => answer(response, 408, problem))
    expect((await failureOf('kv put a b', at)).message).toBe('Too slow.')
  })

  test('is known if a proxy refuses the request', async () => {
    const { at } = await serverAt((_, response) => response.writeHead(403).end())
    expect((await failureOf('kv put a b', at)).code).toBe('ERR_UNREACHABLE')
  })

  test('is known if the TLS handshake fails', async () => {
    const { at } = await serverAt(drop)
    expect((await failureOf('kv put a b', `https://${at}`)).message).toContain('was not sent')
  })

  test('is unknown if a connection breaks that an earlier request has used', async () => {
    const { at } = await serverAt((request, response) =>
      request.method === 'GET' ? response.end() : drop(request),
    )
    const options = { http: `http://${at}`, token: undefined, timeout: 30_000 }
    const client = new ApiClient(options, new AbortController().signal)
    await client.read(await client.open({ path: '/', keepAlive: true }))
    const writing = client.open({ method: 'PUT', path: '/', keepAlive: true })
    await expect(writing).rejects.toMatchObject(unknown)
  })
})

describe.each(['members', 'ping bob'])('`%s`, which changes nothing,', (line) => {
  test.each([
    ['the connection breaks', drop],
    ['a proxy answers 504', (_, response) => response.writeHead(504).end()],
  ])('neither warns of an effect nor advises a second agent if %s', async (_, listener) => {
    const { code, hint } = await failureOf(line, (await serverAt(listener)).at)
    expect([code, hint.includes('hearsay agent')]).toEqual(['ERR_UNREACHABLE', false])
  })
})

describe('A command with several requests', () => {
  test('`kv import` does not claim that nothing was imported if its first answer is lost', async () => {
    const { lines } = partOf([{ key: 'a', value: Buffer.from('1') }])
    const stdin = headerLine() + String(lines) + lastLine(1, { prefix: '', complete: true })
    const failure = await failureOf(
      'kv import',
      (await serverAt(drop)).at,
      fakeProcessIo({ stdin }),
    )
    expect(failure).toMatchObject(unknown)
    expect(failure.message).not.toContain('Nothing')
  })

  test('`pub` counts the messages that it published before a request failed', async () => {
    let calls = 0
    const { at } = await serverAt((request, response) =>
      ++calls === 1 ? answer(response, 200, { messages: 2, receivers: 1 }) : drop(request),
    )
    const io = { ...fakeProcessIo(), stdin: Readable.from(['1\n2\n', '3\n']) }
    expect((await failureOf('pub news -', at, io)).message).toContain('published before it: 2.')
  })

  test('`forget` reports an unknown outcome before a refusal', async () => {
    const { at } = await serverAt((request, response) =>
      request.url.endsWith('/amy')
        ? answer(response, 409, { code: 'ERR_NOT_FAILED', detail: 'amy runs.' })
        : drop(request),
    )
    const failure = await failureOf('forget amy bob', at)
    expect(failure).toMatchObject(unknown)
    expect(failure.message).toContain('amy runs.')
  })
})
