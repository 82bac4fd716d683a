import { createServer, type RequestListener, type ServerResponse } from 'node:http'
import { MemberlistError } from '@hearsay/memberlist'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { listening } from './listening.ts'
import { run } from './run.ts'

ignoreStalls()

/** A server that is no agent. */
async function strangerAt(listener?: RequestListener): Promise<{ at: string }> {
  const server = createServer(listener)
  onTestFinished(() => {
    server.closeAllConnections()
    server.close()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const address = server.address()
  return { at: `127.0.0.1:${typeof address === 'object' ? (address?.port ?? 0) : 0}` }
}

const others = () => [
  memberOf('bob', { host: '10.0.0.2', state: 'failed', roundTripMs: 1.5 }),
  memberOf('evil\u001b[2J', { meta: new Uint8Array([0]) }),
]

describe('hearsay events', () => {
  test('rejects an unknown event name in --only instead of waiting forever', async () => {
    const { ask } = await listening()
    const { exitCode, failure } = await ask(['events', '--only', 'join,foo'])
    expect(exitCode).toBe(2)
    expect(failure?.message).toMatch(/"foo".* expected one or more of ready, join, /)
  })
})

describe('hearsay members', () => {
  test('prints JSON if stdout is not a terminal', async () => {
    const { ask } = await listening({ list: new FakeMemberlist(others()) })
    const { exitCode, stdout } = await ask(['members'])
    expect(exitCode).toBe(0)
    expect((JSON.parse(stdout) as { name: string }[]).map(({ name }) => name)).toEqual([
      'bob',
      'evil\u001b[2J',
      'self',
    ])
  })

  test('prints a table on a terminal, with control characters escaped', async () => {
    const { askOnTerminal } = await listening({ list: new FakeMemberlist(others()) })
    const { stdout } = await askOnTerminal(['members'])
    const [heading = '', ...lines] = stdout.trimEnd().split('\n')
    expect(heading).toMatch(/^NAME +STATE +ADDRESS +FOR +ROUND TRIP +META$/)
    expect(lines[0]).toMatch(/^bob +✗ failed +10\.0\.0\.2:7946 +\d+ d( \d+ h)?$/)
    expect(lines[1]).toMatch(/^evil\\x1b\[2J +● alive .*base64 AA==$/)
    expect(lines[2]).toMatch(/^self \(this agent\)/)
  })

  test.each(['json', 'ndjson'])(
    'escapes control characters in the %s format too',
    async (format) => {
      const list = new FakeMemberlist([memberOf('evil\u009b2J\u202e')])
      const { askOnTerminal } = await listening({ list })
      const { stdout } = await askOnTerminal(['members', '-o', format])
      expect(stdout).toContain('"evil\\u009b2J\\u202e"')
      const events = await askOnTerminal(['events', '--replay', '--count', '1', '-o', format])
      expect(events.stdout + events.stderr).not.toMatch(/[\u009b\u202e]/)
    },
  )

  test('prints one object per line with -o ndjson', async () => {
    const { ask } = await listening({ list: new FakeMemberlist(others()) })
    const { stdout } = await ask(['members', '--state', 'failed,left', '-o', 'ndjson'])
    expect(stdout.trimEnd().split('\n')).toHaveLength(1)
    expect(JSON.parse(stdout)).toMatchObject({ name: 'bob', state: 'failed' })
  })

  test('rejects an unknown --state before it contacts the agent', async () => {
    const { failure, exitCode } = await run(['members', '--state', 'dead'])
    expect(exitCode).toBe(2)
    expect(failure?.message).toBe(
      '--state is "dead"; expected one or more of alive, suspect, failed, left, separated by commas.',
    )
  })
})

describe('hearsay ping', () => {
  test('prints the round-trip time', async () => {
    const { ask, askOnTerminal, list } = await listening({ list: new FakeMemberlist(others()) })
    expect((await askOnTerminal(['ping', 'bob'])).stdout).toBe('bob answered in 1.25 ms\n')
    expect(JSON.parse((await ask(['ping', 'evil\u001b[2J'])).stdout)).toMatchObject({
      name: 'evil\u001b[2J',
      roundTripMs: 1.25,
    })
    expect(list.asked).toHaveLength(2)
  })

  test('prints one object per line with --count', async () => {
    const { ask } = await listening({ list: new FakeMemberlist(others()) })
    const { stdout } = await ask(['ping', 'bob', '--count', '3', '--interval', '10ms'])
    expect(stdout.trimEnd().split('\n')).toHaveLength(3)
  })

  test('fails if the member does not answer or is unknown', async () => {
    const { ask, list } = await listening({ list: new FakeMemberlist(others()) })
    list.failure = new MemberlistError('ERR_TIMEOUT', 'bob did not answer within 500 ms.')
    expect((await ask(['ping', 'bob'])).failure).toMatchObject({
      exitCode: 1,
      code: 'ERR_TIMEOUT',
      message: 'bob did not answer within 500 ms.',
    })
    expect((await ask(['ping', 'nobody'])).failure).toMatchObject({
      exitCode: 1,
      code: 'ERR_UNKNOWN_MEMBER',
    })
  })
})

describe('hearsay send and hearsay broadcast', () => {
  test('read the message from the command line, or byte for byte from stdin', async () => {
    const { ask, list } = await listening({ list: new FakeMemberlist(others()) })
    await ask(['send', 'bob', 'hello'])
    await ask(['send', 'bob', '--reliable', '-'], 'from stdin\n')
    await ask(['broadcast'], 'x')
    await ask(['broadcast', '--as', 'config', '--wait', 'ü'])
    expect(list.asked).toEqual([
      ['send', 'bob', '68656c6c6f'],
      ['sendReliable', 'bob', 11],
      ['broadcast', '78', undefined],
      ['broadcast', 'c3bc', 'config'],
    ])
  })

  test('exit with 2 if no message is given', async () => {
    const { exitCode, failure } = await (await listening()).ask(['broadcast'])
    expect(exitCode).toBe(2)
    expect(failure?.message).toContain('There is no message')
  })
})

describe('hearsay join', () => {
  test('reports the addresses that failed, and exits with 0 if any address answered', async () => {
    const { ask, list } = await listening()
    list.joinErrors = [{ address: 'b', error: new MemberlistError('ERR_TIMEOUT', 'Too late.') }]
    const { exitCode, stdout, stderr } = await ask(['join', 'a,b', 'c', '--join-timeout', '2s'])
    expect(exitCode).toBe(0)
    expect(stderr).toBe('b: Too late.\n')
    expect(JSON.parse(stdout)).toMatchObject({ addresses: ['a', 'b', 'c'], reached: 2 })
    expect(list.asked).toEqual([['join', ['a', 'b', 'c'], { timeoutMs: 2_000 }]])
  })

  test('exits with 3 if no address answered', async () => {
    const { ask, list } = await listening()
    list.joinErrors = [
      { address: 'a', error: new MemberlistError('ERR_UNREACHABLE', 'Nobody listens on a.') },
    ]
    const { failure } = await ask(['join', 'a'])
    expect(failure).toMatchObject({ exitCode: 3, code: 'ERR_JOIN' })
    expect(failure?.message).toContain('Nobody listens on a.')
  })

  test('rejects an invalid address before it contacts the agent', async () => {
    const { failure } = await run(['join', 'a:b'])
    expect(failure).toMatchObject({ exitCode: 2, code: 'ERR_ADDRESS' })
  })
})

describe('hearsay leave', () => {
  test('makes the agent leave', async () => {
    const { ask, state } = await listening()
    expect(JSON.parse((await ask(['leave'])).stdout)).toEqual({ name: 'self', left: true })
    expect(state.leaves).toBe(1)
  })

  test('waits beyond --timeout while the agent answers health checks', {
    tags: 'slow',
  }, async () => {
    let leaving: ServerResponse
    let checks = 0
    const { at } = await strangerAt(({ url }, response) => {
      if (url === '/v1/leave') leaving = response
      else if (++checks === 2) leaving.end('{"name":"slow","left":true}')
      else response.end('{}')
    })
    const { stdout } = await run(['leave', '--http', at, '--timeout', '1s'])
    expect(JSON.parse(stdout)).toEqual({ name: 'slow', left: true })
  })

  test('gives up on an agent that answers nothing', async () => {
    const { at } = await strangerAt()
    const { failure } = await run(['leave', '--http', at, '--timeout', '20ms'])
    expect(failure).toMatchObject({ exitCode: 3, code: 'ERR_OUTCOME_UNKNOWN' })
  })
})

describe('hearsay keys', () => {
  test('rotates the gossip key with add, use and remove', async () => {
    const { ask, askOnTerminal, list } = await listening({
      list: new FakeMemberlist([], [new Uint8Array(16)]),
    })
    const next = 'AQEBAQEBAQEBAQEBAQEBAQ=='
    await ask(['keys', 'add', '-'], `${next}\n`)
    await ask(['keys', 'use', next])
    expect((await askOnTerminal(['keys', 'list'])).stdout).toMatch(
      /AES-128 +encrypts\n374708fff7719dd5 +AES-128 +decrypts/,
    )
    await ask(['keys', 'remove', '374708fff7719dd5'])
    expect(list.keyring?.keys).toEqual([Buffer.alloc(16, 1)])
    expect((await ask(['keys', 'remove', next])).failure).toMatchObject({
      exitCode: 1,
      code: 'ERR_KEY',
    })
  })
})

describe('hearsay events', () => {
  test('prints events as they occur', async () => {
    const { ask, list, events } = await listening()
    const asked = ask(['events', '--count', '2'])
    while (events.listeners === 0) await new Promise((resolve) => setImmediate(resolve))
    list.tell({ type: 'join', member: memberOf('bob') })
    list.tell({ type: 'health', score: 1 })
    const { exitCode, stdout } = await asked
    expect(exitCode).toBe(0)
    const lines = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as object)
    expect(lines).toMatchObject([
      { event: 'join', member: { name: 'bob' } },
      { event: 'health', score: 1 },
    ])
  })

  test('prints past events first if --replay is given, and exits when the agent has left the cluster', async () => {
    const { agent, ask } = await listening()
    await agent.leave(1, false)
    const { exitCode, stdout } = await ask(['events', '--replay', '--only', 'ready,left'])
    expect(exitCode).toBe(0)
    expect(stdout.trimEnd().split('\n')).toHaveLength(2)
  })

  test('exits with 3 when the agent shuts down its server', { tags: 'slow' }, async () => {
    const { ask, events, server } = await listening()
    const asked = ask(['events', '--reconnect', '0s'])
    while (events.listeners === 0) await new Promise((resolve) => setImmediate(resolve))
    await server[Symbol.asyncDispose]()
    expect((await asked).exitCode).toBe(3)
  })
})

test.each(['members', 'keys list', 'kv list', 'kv get missing'])(
  '`%s` gives the same result if a proxy drops the header that marks an agent',
  async (line) => {
    const { answer, ask } = await listening()
    const { at } = await strangerAt((request, response) => {
      const writeHead = response.writeHead.bind(response)
      response.writeHead = (status, headers) =>
        writeHead(status, headers.toSpliced(headers.indexOf('hearsay-agent'), 2))
      answer(request, response)
    })
    const [direct, proxied] = [
      await ask(line.split(' ')),
      await run([...line.split(' '), '--http', at]),
    ]
    expect(proxied).toEqual(direct)
  },
)

test.each([
  ['kv get a', 'application/octet-stream', 'value', 'value'],
  ['ask bob status', 'application/json; charset=utf-8', '"well"', '"well"\n'],
  ['ask bob status', 'application/octet-stream', 'well', 'well'],
  [
    'kv watch --count 1 -o ndjson',
    'text/event-stream; charset=utf-8',
    'id: 1\ndata: {"type":"reset"}\n\n',
    '{"id":"1","type":"reset"}\n',
  ],
])('`%s` accepts %s from a proxy', async (line, type, body, printed) => {
  const { at } = await strangerAt((_, response) => {
    response.writeHead(200, { 'content-type': type }).end(body)
  })
  expect((await run([...line.split(' '), '--http', at])).stdout).toBe(printed)
})

describe('A command that cannot use the agent', () => {
  test('exits with 3 if nothing listens at the address', async () => {
    const { failure } = await run(['members', '--http', '127.0.0.1:1'])
    expect(failure).toMatchObject({ exitCode: 3, code: 'ERR_UNREACHABLE' })
    expect(failure?.message).toBe(
      'No agent answers at http://127.0.0.1:1: the connection was refused.',
    )
    expect(failure?.hint).toContain('hearsay agent')
  })

  test('exits with 3 if another program listens at the address', async () => {
    const { at } = await strangerAt((_, response) => response.end('<html>'))
    const { failure } = await run(['members', '--http', at])
    expect(failure?.exitCode).toBe(3)
    expect(failure?.message).toContain('is not a hearsay agent')
  })

  describe.each([
    'members',
    'kv list',
    'kv put a b',
    'kv export -',
    'keys list',
    'ping bob',
    'leave',
    'locks',
    'map set prices a 1',
  ])('such as `%s`', (line) => {
    test.each([
      [200, null],
      [200, 'text'],
      [200, [{ id: 1, name: 'Ada' }]],
      [200, { version: '1.0', keys: [{ kid: 'a' }], entries: [1], left: 3, locks: [] }],
      [404, { code: 'NOT_FOUND', detail: 'No such page' }],
    ])('recognizes another program that answers %i with %j', async (status, json) => {
      const { at } = await strangerAt((_, response) => {
        response.writeHead(status, { 'content-type': 'application/json' })
        response.end(JSON.stringify(json))
      })
      const { failure } = await run([...line.split(' '), '--http', at])
      expect(failure?.message).toContain(`The server at http://${at} is not a hearsay agent.`)
    })
  })

  describe.each(['kv get a', 'ask bob status', 'events', 'kv watch', 'sub news'])(
    'such as `%s`, which accepts any data,',
    (line) => {
      test.each([[{ 'content-type': 'text/html' }], [{}]])(
        'recognizes a login page with the headers %j',
        async (headers) => {
          // The page never ends, so a command that reads it does not end either.
          const { at } = await strangerAt((_, response) => {
            response.writeHead(200, headers).write('<html>')
          })
          const { failure } = await run([...line.split(' '), '--http', at, '--timeout', '1s'])
          expect(failure?.message).toBe(`The server at http://${at} is not a hearsay agent.`)
        },
      )
    },
  )

  test('exits with 3 if the agent does not answer in time', async () => {
    const { at } = await strangerAt(() => {})
    const { failure } = await run(['members', '--http', at, '--timeout', '50ms'])
    expect(failure?.exitCode).toBe(3)
    expect(failure?.message).toContain('no answer within 50 ms')
  })

  test('exits with 1 and a hint if the token is missing', async () => {
    const { ask, environment } = await listening({ token: 'sesame' })
    expect((await ask(['members'])).failure).toMatchObject({
      exitCode: 1,
      code: 'ERR_UNAUTHORIZED',
      hint: expect.stringContaining('HEARSAY_TOKEN') as string,
    })
    const right = fakeProcessIo({ environment: { ...environment, HEARSAY_TOKEN: 'sesame' } })
    expect((await run(['members'], right)).exitCode).toBe(0)
  })
})
