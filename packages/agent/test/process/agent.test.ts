// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { slowIt, variants } from '../../../../test/support/variants.ts'
import { eventSchema } from '../../src/contract/schemas.ts'
import { agent, Hearsay, hearsay } from './hearsay.ts'

describe('hearsay agent', () => {
  test('emits ready first, accepts a join, serves CLI commands, and leaves gracefully on a signal', async () => {
    // `hearsay ping` waits only as long as a probe does.
    const patient = ['--set', 'probeIntervalMs=60000', '--set', 'probeTimeoutMs=20000']
    const first = agent('--name', 'first', '--meta', 'role=seed', ...patient)
    const ready = await first.event('ready')
    expect(first.events[0]).toBe(ready)
    const second = agent('--name', 'second', '--join', ready.gossip, ...patient)
    const seen = await first.event('join', ({ member }) => member.name === 'second')
    expect(seen.member).toMatchObject({ state: 'alive', host: '127.0.0.1', local: false })
    const joined = await second.event('joined')
    expect(joined).toMatchObject({ addresses: [ready.gossip], reached: 1, errors: [] })
    await second.event(
      'join',
      ({ member }) => 'text' in member.meta && member.meta.text === '{"role":"seed"}',
    )

    const asked = await Promise.all([
      hearsay('members', '-o', 'ndjson', '--http', ready.http),
      hearsay('ping', 'second', '-o', 'ndjson', '--http', ready.http),
      hearsay('broadcast', 'hello', '-o', 'ndjson', '--http', ready.http),
    ])
    expect(asked.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0])
    expect(asked[0].stdout).toMatchObject([{ name: 'first' }, { name: 'second' }])
    const message = await second.event('message')
    expect(Buffer.from(message.bytes, 'base64').toString()).toBe('hello')

    second.signal('SIGTERM')
    expect(await second.ended).toBe(0)
    expect(second.events.at(-1)).toMatchObject({ event: 'left', name: 'second' })
    await first.event('leave', ({ member }) => member.name === 'second' && member.state === 'left')
    first.signal('SIGINT')
    expect(await first.ended).toBe(0)
    for (const event of [...first.events, ...second.events]) eventSchema.parse(event)
  })

  slowIt('reports a killed member as failed until hearsay forget dismisses it', async () => {
    // With the watch, there would be no suspicion.
    const first = agent('--name', 'first', '--set', 'crashWatch=false')
    const { gossip, http } = await first.event('ready')
    const [second, third] = ['second', 'third'].map((name) =>
      agent('--name', name, '--join', gossip, '--set', 'crashWatch=false'),
    )
    if (second === undefined || third === undefined) throw new Error('unreachable')
    for (const name of ['second', 'third']) {
      await first.event('join', ({ member }) => member.name === name)
    }
    const { http: otherHttp } = await third.event('ready')
    await third.event('join', ({ member }) => member.name === 'second')
    second.signal('SIGKILL')
    const hasFailed = ({ member }: { member: { name: string } }) => member.name === 'second'
    const suspected = await Promise.any(
      [first, third].map((each) => each.event('suspect', hasFailed)),
    )
    expect(suspected.member.state).toBe('suspect')
    for (const each of [first, third]) {
      expect((await each.event('fail', hasFailed)).member.state).toBe('failed')
    }
    // It asks at the port before it says so.
    const look = () => hearsay('doctor', '-o', 'ndjson', '--http', http)
    let found = await look()
    while (found.exitCode === 0) found = await look()
    expect(found).toMatchObject({
      exitCode: 1,
      stdout: [{ code: 'failed', members: ['second'], agree: 2, of: 2 }],
    })
    const forgotten = await hearsay('forget', 'second', '-o', 'ndjson', '--http', otherHttp)
    expect(forgotten.stdout).toEqual([{ name: 'second', told: ['first'], notTold: [] }])
    expect(await hearsay('doctor', '-o', 'ndjson', '--http', http)).toMatchObject({ exitCode: 0 })
  })

  test.each(variants('SIGTERM', 'SIGINT', 'SIGHUP'))(
    'reports unready after it receives %s, but keeps accepting writes during --shutdown-delay',
    async (signal) => {
      const first = agent('--shutdown-delay', '1h')
      const url = `http://${(await first.event('ready')).http}`
      first.signal(signal)
      await first.narrated('Leaving.')
      const ready = await fetch(`${url}/readyz`)
      expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining('leaving')])
      const put = await fetch(`${url}/v1/kv/a`, { method: 'PUT', body: 'b' })
      expect([put.status, put.headers.get('connection')]).toEqual([200, 'close'])
      expect((await fetch(`${url}/v1/leave`, { method: 'POST' })).status).toBe(200)
      expect(await first.ended).toBe(0)
    },
  )

  test.each(variants(['SIGINT', 130], ['SIGTERM', 143]))(
    'exits immediately on a second %s',
    async (signal, exitCode) => {
      // Without gossip and probes nobody is told, so that leaving takes its whole time.
      const mute = ['--set', 'gossipIntervalMs=0', '--set', 'probeIntervalMs=0']
      const first = agent('--name', 'first')
      const { gossip } = await first.event('ready')
      const second = agent('--name', 'second', '--join', gossip, ...mute)
      await second.event('joined')
      second.signal(signal)
      await second.narrated('Leaving.')
      second.signal(signal)
      expect(await second.ended).toBe(exitCode)
    },
  )

  test.each(variants('SIGTERM', 'SIGHUP'))(
    'finishes leaving if SIGHUP follows %s',
    async (signal) => {
      const only = agent('--shutdown-delay', '1h')
      const { http } = await only.event('ready')
      only.signal(signal)
      await only.narrated('Leaving.')
      only.signal('SIGHUP')
      await fetch(`http://${http}/v1/leave`, { method: 'POST' })
      expect(await only.ended).toBe(0)
    },
  )

  test('leaves the cluster and exits when a client runs `hearsay leave`', async () => {
    const only = agent('--name', 'only')
    const { http } = await only.event('ready')
    const { exitCode, stdout } = await hearsay('leave', '-o', 'ndjson', '--http', http)
    expect(exitCode).toBe(0)
    expect(stdout).toEqual([{ name: 'only', left: true }])
    expect(await only.ended).toBe(0)
  })

  slowIt('reports an unreachable join address in the joined event', async () => {
    const { gossip } = await agent('--name', 'early').event('ready')
    const [host = '', port = ''] = gossip.split(':')
    const lonely = agent(
      '--name',
      'lonely',
      '--join',
      `${host}:1`,
      '--join',
      `nobody/${host}:${port}`,
    )
    const joined = await lonely.event('joined')
    expect(joined.errors).toMatchObject([{ address: '127.0.0.1:1', code: 'ERR_UNREACHABLE' }])
  })

  test('exits with 3 if --require-join is set and no member can be reached', async () => {
    const { exitCode, stderr } = await hearsay(
      ...['agent', '--bind', '127.0.0.1:0', '--http', '127.0.0.1:0'],
      ...['--join', '127.0.0.1:1', '--require-join', '--join-timeout', '5s'],
    )
    expect(exitCode).toBe(3)
    expect(stderr).toContain('ERR_JOIN')
  })

  test('rejoins its saved members after a restart, using its saved gossip key', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const key = 'AQEBAQEBAQEBAQEBAQEBAQ=='
    const first = agent('--name', 'first', '--key', key)
    const { gossip } = await first.event('ready')
    const before = agent(
      '--name',
      'second',
      '--data-dir',
      directory,
      '--key',
      key,
      '--join',
      gossip,
    )
    await before.event('join', ({ member }) => member.name === 'first')
    before.signal('SIGTERM')
    expect(await before.ended).toBe(0)
    const after = agent('--name', 'second', '--data-dir', directory)
    expect(await after.event('joined')).toMatchObject({
      addresses: [`first/${gossip}`],
      reached: 1,
    })
  })

  slowIt(
    'does not rejoin a saved address that now belongs to a member with another name',
    async () => {
      const directory = mkdtempSync(join(tmpdir(), 'hearsay-'))
      onTestFinished(() => rmSync(directory, { recursive: true }))
      const { gossip } = await agent('--name', 'stranger').event('ready')
      const saved = { name: 'second', members: [`first/${gossip}`] }
      writeFileSync(join(directory, 'members.json'), JSON.stringify(saved))
      const after = agent('--name', 'second', '--data-dir', directory)
      expect(await after.event('joined')).toMatchObject({
        reached: 0,
        errors: [{ code: 'ERR_ADDRESS' }],
      })
    },
  )

  test('chooses free ports if none are given, so that several agents can run on one host', async () => {
    const [one, other] = await Promise.all(
      ['one', 'other'].map((name) => new Hearsay('agent', '--name', name).event('ready')),
    )
    expect(one?.gossip).not.toBe(other?.gossip)
    expect(one?.http).not.toBe(other?.http)
  })

  test('reports a taken port, an invalid key or an unreachable agent in one line, with the matching exit code', async () => {
    const { gossip, http } = await agent().event('ready')
    const free = ['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0']
    const refusals = await Promise.all([
      hearsay('agent', '--bind', gossip, '--http', '127.0.0.1:0'),
      hearsay('agent', '--bind', '127.0.0.1:0', '--http', http),
      hearsay('agent', ...free, '--key', 'AAAA'),
      hearsay('members', '--http', '127.0.0.1:1'),
    ])
    expect(refusals.map(({ exitCode }) => exitCode)).toEqual([1, 1, 2, 3])
    const codes = ['ERR_ADDRESS_IN_USE', 'ERR_ADDRESS_IN_USE', 'ERR_KEY', 'ERR_UNREACHABLE']
    refusals.forEach(({ stderr, stdout }, index) => {
      expect(stderr.split('\n')[0]).toMatch(new RegExp(`^hearsay: .*\\(${codes[index] ?? ''}\\)$`))
      expect(stdout).toEqual([])
    })
  })
})
