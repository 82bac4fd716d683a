import { execFileSync } from 'node:child_process'
import { PassThrough } from 'node:stream'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { StartingApp } from '../../src/daemon/http/starting-app.ts'
import { visit } from '../../src/daemon/visit.ts'
import type { FakeCluster } from '../fakes/fake-cluster.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { listening } from './listening.ts'
import { run } from './run.ts'

ignoreStalls()

/** Nothing listens there. A port that was only just freed could be given to another socket. */
const CLOSED_PORT = 1

async function withCrashed(name = 'bob') {
  const bob = memberOf(name, { state: 'failed', port: CLOSED_PORT })
  return await listening({ list: new FakeMemberlist([bob, memberOf('amy')]) })
}

describe('hearsay doctor', () => {
  test('prints one sentence and exits with 0 if nothing is wrong', async () => {
    const { askOnTerminal } = await listening({ list: new FakeMemberlist([memberOf('amy')]) })
    const { exitCode, stdout } = await askOnTerminal(['doctor'])
    expect(exitCode).toBe(0)
    expect(stdout).toBe('All 2 members are heard. 1 of them sent no diagnostic report.\n')
  })

  test('exits with 0 if it finds only a notice, which it prints first on a terminal and omits from the JSON output', async () => {
    const { agent, ask, askOnTerminal } = await listening()
    agent.readiness.isJoining = true
    const { exitCode, stdout } = await askOnTerminal(['doctor'])
    expect(exitCode).toBe(0)
    expect(stdout).toMatch(/^! self is not ready: joining\..*\nThis member is alone\.\n$/s)
    const piped = await ask(['doctor', '-o', 'json'])
    expect([piped.stdout, piped.stderr]).toEqual(['[]\n', expect.stringContaining('not ready')])
  })

  test('reports that an agent is still loading its keys, instead of calling it unresponsive', {
    tags: 'slow',
  }, async () => {
    const { answer } = new StartingApp({}, [])
    await using server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, answer)
    const words = ['doctor', '--timeout', '500ms', '--http', `127.0.0.1:${server.bound.port}`]
    const { failure } = await run(words, fakeProcessIo())
    expect(failure).toMatchObject({ exitCode: 3, message: expect.stringContaining('loading') })
  })

  test('says where each singleton runs', async () => {
    const { agent, askOnTerminal } = await listening({ list: new FakeMemberlist([]) })
    const { entries } = agent.cluster as unknown as FakeCluster
    entries.push({ member: 'amy', id: 'singleton:outbox', value: 'runs' })
    expect((await askOnTerminal(['doctor'])).stdout).toContain('"outbox" runs at amy.')
  })

  test('ignores temporary agents that other CLI commands have started', async () => {
    const killed = memberOf('visitor-0badcafe', { state: 'failed', port: CLOSED_PORT })
    const stopped = memberOf('visitor-00c0ffee', { state: 'suspect', port: CLOSED_PORT })
    const list = new FakeMemberlist([killed, stopped, memberOf('amy')])
    const { ask, askOnTerminal, stderr } = await listening({ list })
    list.tell({ type: 'fail', member: killed, from: 'amy' })
    const { exitCode, stdout } = await askOnTerminal(['doctor'])
    expect([exitCode, stdout]).toEqual([0, expect.stringMatching(/^All 2 members/)])
    expect((await ask(['members', '--state', 'failed'])).stdout).toBe('[]\n')
    expect(stderr.text).not.toContain('visitor')
  })

  test('suggests --kv go-example while a member writes keys in the format of the Go example', async () => {
    const go = memberOf('go-1', { host: '10.0.0.5', port: 40_001 })
    const list = new FakeMemberlist([go])
    const { agent, ask, stderr } = await listening({ list })
    const bytes = Buffer.from('d[{"Action":"add","Data":{"foo":"bar"}}]')
    const write = () =>
      list.tell({ type: 'message', bytes, via: 'packet', host: '127.0.0.1', port: go.port })
    write()
    // An agent without a store was not meant to share keys.
    expect(stderr.text).toBe('')
    list.allMembers[0] = { ...list.local, speaks: { map: true } }
    write()
    write()
    expect(stderr.lines).toEqual([expect.stringContaining('npm start -- --kv go-example')])
    const { exitCode, stdout } = await ask(['doctor'])
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([
      1,
      [{ code: 'store-wire', members: ['go-1'] }],
    ])
    list.tell({ type: 'leave', member: go })
    vi.useFakeTimers({ toFake: ['performance'] })
    onTestFinished(() => void vi.useRealTimers())
    vi.advanceTimersByTime(1e9)
    expect((await agent.diagnosis.view()).verdicts).toEqual([])
  })

  test('exits with 1 and suggests a command if a member has crashed', async () => {
    const { askOnTerminal, environment } = await withCrashed()
    const { exitCode, stdout } = await askOnTerminal(['doctor'])
    expect(exitCode).toBe(1)
    expect(stdout).toMatch(/^✗ bob crashed\. \(for \d+ d( \d+ h)?\)\n/)
    expect(stdout).toContain(`     $ hearsay forget bob --http ${environment.HEARSAY_HTTP}\n`)
  })

  test('never prints the API token, and explains that the suggested commands read it from HEARSAY_TOKEN', async () => {
    const { askOnTerminal } = await withCrashed()
    const { stderr, stdout } = await askOnTerminal(['doctor', '--token', 'secret'])
    expect(stdout + stderr).not.toContain('secret')
    expect(stderr).toContain('HEARSAY_TOKEN')
  })

  test('prints the verdicts as JSON if stdout is not a terminal', async () => {
    const { ask } = await withCrashed()
    const { exitCode, stdout } = await ask(['doctor'])
    expect(exitCode).toBe(1)
    expect(JSON.parse(stdout)).toMatchObject([{ code: 'failed', members: ['bob'] }])
  })

  test('exits with 3 if no agent answers', async () => {
    const environment = { HEARSAY_HTTP: `127.0.0.1:${CLOSED_PORT}` }
    expect(await run(['doctor'], fakeProcessIo({ environment }))).toMatchObject({ exitCode: 3 })
  })
})

describe('hearsay forget', () => {
  test.each(['--help', '-x'])(
    'dismisses a failed member named %s when it is run exactly as `hearsay doctor` suggests',
    async (name) => {
      const { ask } = await withCrashed(name)
      const [{ steps }] = JSON.parse((await ask(['doctor'])).stdout)
      await ask(steps.at(-1).command.split(' ').slice(1))
      expect(await ask(['doctor'])).toMatchObject({ exitCode: 0 })
    },
  )

  test.each(['bob', '-x', "a -- b's --http $&"])(
    'contacts the same agent as `hearsay doctor` when the suggested command is run in a shell (member name: %s)',
    async (name) => {
      needs('shell')
      const { environment } = await withCrashed(name)
      const doctor = ['doctor', '--http', environment.HEARSAY_HTTP]
      const [{ steps }] = JSON.parse((await run(doctor)).stdout)
      const script = `hearsay() { printf '%s\\n' "$@"; }; ${steps.at(-1).command}`
      const words = String(execFileSync('sh', ['-c', script]))
        .trimEnd()
        .split('\n')
      expect(words).toContain(environment.HEARSAY_HTTP)
      expect(await run(words)).toMatchObject({ exitCode: 0 })
      expect(await run(doctor)).toMatchObject({ exitCode: 0 })
    },
  )

  async function withTwoCrashed() {
    const port = CLOSED_PORT
    const failed = ['bob', 'cat'].map((name) => memberOf(name, { state: 'failed', port }))
    return await listening({ list: new FakeMemberlist([...failed, memberOf('amy')]) })
  }

  test('dismisses members that crashed together with the one command that `hearsay doctor` suggests', async () => {
    const { ask } = await withTwoCrashed()
    const [{ steps }] = JSON.parse((await ask(['doctor'])).stdout)
    const { stdout } = await ask(steps.at(-1).command.split(' ').slice(1))
    expect(JSON.parse(stdout)).toMatchObject([{ name: 'bob' }, { name: 'cat' }])
    expect(await ask(['doctor'])).toMatchObject({ exitCode: 0 })
  })

  test('dismisses the other members if it rejects some, and names each that it has rejected', async () => {
    const { askOnTerminal } = await withTwoCrashed()
    expect(await askOnTerminal(['forget', 'amy', 'bob', 'dan', 'cat', 'bob'])).toMatchObject({
      exitCode: 1,
      stdout: 'bob is forgotten.\ncat is forgotten.\n',
      failure: {
        message: expect.stringMatching(/^"amy" is alive.* No member is called "dan"[^"]*$/),
      },
    })
  })

  test('adds nothing to the message of a single rejection', async () => {
    const { ask } = await withCrashed()
    expect((await ask(['forget', 'amy'])).failure?.message).toMatch(/^"amy" is alive.*\.$/)
  })

  test('names the members that did not answer', async () => {
    const { ask, cluster } = await withCrashed()
    cluster.peers.names.push('amy')
    expect((await ask(['forget', 'bob'])).stderr).toContain('No answer from amy')
  })

  test('prints one object for one name', async () => {
    const { ask } = await withCrashed()
    expect(JSON.parse((await ask(['forget', 'bob'])).stdout)).toMatchObject({ name: 'bob' })
  })

  test('dismisses a failed member, but rejects a live or unknown member', async () => {
    const { ask } = await withCrashed()
    expect(await ask(['forget', 'amy'])).toMatchObject({
      exitCode: 1,
      failure: { code: 'ERR_NOT_FAILED' },
    })
    expect(await ask(['forget', 'bob'])).toMatchObject({ exitCode: 0 })
    expect(await ask(['forget', 'bob'])).toMatchObject({
      exitCode: 1,
      failure: { code: 'ERR_UNKNOWN_MEMBER' },
    })
    expect(await ask(['doctor'])).toMatchObject({ exitCode: 0 })
  })
})

describe('hearsay top', () => {
  test('shows the problems above the member table until it is interrupted', async () => {
    const { environment } = await withCrashed()
    const interruption = new AbortController()
    onTestFinished(() => interruption.abort())
    const io = fakeProcessIo({
      environment: { ...environment, NO_COLOR: '1' },
      terminal: { columns: 100, rows: 30 },
      interrupted: interruption.signal,
    })
    const ran = run(['top'], io)
    while (!io.stdout.text.includes('ROUND TRIP')) {
      await new Promise((resolve) => setTimeout(resolve, 5))
    }
    interruption.abort()
    expect((await ran).exitCode).toBe(0)
    const lines = io.stdout.text.split('\n')
    expect(lines[0]).toContain('✗ bob crashed.')
    expect(lines.find((line) => line.startsWith(' bob'))).toMatch(/✗ failed .* 0 of 1/)
  })

  test.each(['q', '\u0003'])(
    'quits when the key %j is pressed, and restores the terminal',
    async (key) => {
      const { environment } = await withCrashed()
      const modes: boolean[] = []
      const setRawMode = (isRaw: boolean) => modes.push(isRaw)
      const stdin = Object.assign(new PassThrough(), { isTTY: true, setRawMode })
      const io = fakeProcessIo({ environment, terminal: { columns: 100, rows: 30 } })
      stdin.write(key)
      const { exitCode, stdout } = await run(['top', '--interval', '1h'], {
        ...io,
        stdin,
      })
      expect([exitCode, modes]).toEqual([0, [true, false]])
      expect(stdout).toContain('Press q to quit.')
    },
  )

  test('exits with 3 when the agent stops, if stdout is not a terminal', {
    tags: 'slow',
  }, async () => {
    const { environment, server } = await withCrashed()
    const io = fakeProcessIo({ environment })
    const ran = run(['top', '--interval', '500ms'], io)
    while (io.stdout.text === '') await new Promise((resolve) => setTimeout(resolve, 5))
    await server[Symbol.asyncDispose]()
    const { exitCode, stdout } = await ran
    expect(exitCode).toBe(3)
    expect(stdout.trim().split('\n')).toHaveLength(1)
  })
})

test('With no agent and no application, the advice is to start an agent, not to change a program', async () => {
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(temporaryDirectory())
  onTestFinished(() => cwd.mockRestore())
  const options = { timeoutMs: 1_000, whyNoAgent: 'No agent answers.' }
  const { exitCode, hint, message } = await visit(fakeProcessIo(), options, async () => {}).catch(
    (error) => error,
  )
  expect(exitCode).toBe(3)
  expect(hint).toContain('start one with `hearsay agent`')
  expect(`${message} ${hint}`).not.toContain('joinCluster')
})
