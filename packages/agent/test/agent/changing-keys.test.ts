// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { keyId, readKey } from '../../src/configuration/key.ts'
import { run } from '../commands/run.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { eventually, started } from './started.ts'

const [OLD, NEW] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))
const shown = (key) => `(hidden, id ${keyId(readKey(key))})`

function disk() {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-keys-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return ['--data-dir', folder]
}

const agent = (...flags) => started(flags, { HEARSAY_IN_MEMORY: 'true' })

test('An agent with the wrong gossip key does not become ready until it gets the right key, even if a client has written to it', async () => {
  const seed = await agent('--key', OLD)
  await seed.put('price')
  const refused = await agent('--key', NEW, '--join', seed.gossip)
  await refused.put('own')
  await refused.reaches({
    reasons: [{ code: 'wrong-key', text: expect.stringContaining(seed.gossip) }],
  })
  expect((await refused.command('keys', 'add', OLD)).stderr).toBe('')
  expect((await refused.command('keys', 'use', OLD)).stderr).toBe('')
  await refused.reaches({ status: 'ready' })
  expect(await refused.get('/v1/kv/price')).toBe(42)
  expect(await refused.stop()).not.toContain('in memory')
  expect(await seed.stop()).toContain('stops with 2 keys in memory')
})

test('After a restart, an agent uses its saved gossip key instead of --key, and becomes ready with its stored data even if the cluster rejects that key', async () => {
  const data = disk()
  const first = await agent('--key', OLD, ...data)
  await first.put('price')
  expect(await first.stop()).not.toContain('in memory')
  const seed = await agent('--key', NEW)
  const again = await agent('--key', NEW, '--join', seed.gossip, ...data)
  await again.reaches({ status: 'ready' })
  const check = await run(['agent', '--check', '-o', 'json', '--key', NEW, ...data])
  for (const { values } of [JSON.parse(check.stdout), await again.get('/v1/config')]) {
    expect(values.filter(({ name }) => /^(unused-)?key$/.test(name))).toMatchObject([
      { name: 'key', value: [shown(OLD)], label: join(data[1], 'keyring.json') },
      { name: 'unused-key', value: [shown(NEW)], label: '--key' },
    ])
  }
})

test.each([
  ['all rounds', [OLD]],
  ['the last two rounds', [OLD, NEW]],
])(
  'An agent that has missed %s of a rotation rejoins after the command that doctor prints',
  async (_, saved) => {
    const data = disk()
    const first = await agent(...saved.flatMap((key) => ['--key', key]), ...data)
    await first.put('own')
    await first.stop()
    const seed = await agent('--key', NEW)
    const again = await agent('--key', NEW, '--join', seed.gossip, ...data)
    const command = await eventually(async () => {
      const verdicts = JSON.parse((await again.command('doctor')).stdout)
      expect(verdicts).toMatchObject([{ why: expect.stringContaining(keyId(readKey(NEW))) }])
      return verdicts[0].steps[0].command
    })
    expect((await run(command.split(' ').slice(1))).stderr).toBe('')
    await eventually(async () => expect(await seed.get('/v1/kv/own')).toBe(42))
  },
)

test('An agent that has members says how to switch back from the given key', async () => {
  const data = disk()
  await (await agent('--key', NEW, ...data)).stop()
  const seed = await agent('--key', NEW)
  const { command, get } = await agent('--key', OLD, '--join', seed.gossip, ...data)
  await eventually(async () => expect((await get('/v1/keys?members')).members).toHaveLength(1))
  const { stderr } = await command('keys', 'use', keyId(readKey(OLD)))
  expect(stderr).toContain(`go back with \`hearsay keys use ${keyId(readKey(NEW))}`)
})

test('The id of the given key is refused again once that key has been used and removed', async () => {
  const data = disk()
  await (await agent('--key', OLD, ...data)).stop()
  const { command } = await agent('--key', NEW, ...data)
  const id = keyId(readKey(NEW))
  const codes = []
  for (const step of [`use ${id}`, `use ${OLD}`, `remove ${id}`, `use ${id}`])
    codes.push((await command('keys', ...step.split(' '))).exitCode)
  expect(codes).toEqual([0, 0, 0, 1])
})

test('`keys remove` names an agent that was stopped', async () => {
  const keys = ['--key', NEW, '--key', OLD]
  const a = await agent('--name', 'a', ...keys)
  const b = await agent('--name', 'b', '--join', a.gossip, ...keys)
  await eventually(async () => expect((await a.get('/v1/keys?members')).members).toHaveLength(1))
  await b.stop()
  await eventually(async () => expect((await a.get('/v1/keys?members')).down).toEqual(['b']))
  expect((await a.command('keys', 'remove', OLD)).stderr).toContain('b is down')
})

test('A saved member that has not come back since the restart counts as down', async () => {
  const data = disk()
  writeFileSync(join(data[1], 'members.json'), '{"name":"a","members":["b/127.0.0.1:1"]}')
  const { get } = await agent('--name', 'a', '--key', OLD, ...data)
  expect((await get('/v1/keys?members')).down).toEqual(['b'])
})

test('When `keys use` is given a gossip key that was never added, the agent logs how to switch back and lists the new key in /v1/config', async () => {
  const { command, get, stop } = await agent('--key', OLD)
  const wayBack = `hearsay keys use ${keyId(readKey(OLD))}`
  expect(await command('keys', 'use', NEW)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(wayBack),
  })
  const { values } = await get('/v1/config')
  expect(values.find(({ name }) => name === 'key').value).toEqual([NEW, OLD].map(shown))
  expect(await stop()).toContain(wayBack)
})

describe('In a rotation on two agents,', () => {
  const [oldId, newId] = [OLD, NEW].map((key) => keyId(readKey(key)))

  async function pair(keysOfA, keysOfB) {
    const flags = (keys) => keys.flatMap((key) => ['--key', key])
    const a = await agent('--name', 'a', ...flags(keysOfA))
    const b = await agent('--name', 'b', '--join', a.gossip, ...flags(keysOfB))
    await eventually(async () => expect((await a.get('/v1/keys?members')).members).toHaveLength(1))
    return [a, b]
  }

  /** Runs `keys use` with the new key at a terminal, where somebody types the answer. */
  async function useAtTerminal({ get, http }, typed, { flags = [], change = () => {} } = {}) {
    const io = fakeProcessIo({ stdin: typed, terminal: { columns: 100, rows: 30 } })
    io.stdin.isTTY = true
    io.stderr.isTTY = true
    change(io)
    const { exitCode, stderr } = await run(['keys', 'use', newId, '--http', http, ...flags], io)
    const isChanged = (await get('/v1/keys')).keys[0].id === newId
    return { exitCode, isAsked: stderr.includes('[y/N]'), isChanged }
  }

  test('the right order of steps prints no warning', async () => {
    const both = await pair([OLD], [OLD])
    for (const step of [
      ['add', NEW],
      ['use', NEW],
      ['remove', oldId],
    ]) {
      for (const { command } of both) {
        expect(await command('keys', ...step)).toMatchObject({ exitCode: 0, stderr: '' })
      }
    }
  })

  test.each([
    ['use', NEW, [OLD, NEW], [OLD], `b, which lacks the key ${newId}.`, [newId, oldId]],
    [
      'remove',
      OLD,
      [NEW, OLD],
      [OLD, NEW],
      `b, which still encrypts with the key ${oldId}.`,
      [newId],
    ],
  ])(
    'a script that runs `keys %s` too early is warned, and goes on',
    async (verb, key, ofA, ofB, warning, ids) => {
      const [a] = await pair(ofA, ofB)
      const { exitCode, stderr, stdout } = await a.command('keys', verb, key)
      expect(exitCode).toBe(0)
      expect(stderr).toContain(warning)
      expect(stderr).not.toContain(key)
      expect(JSON.parse(stdout)).toEqual({
        keys: ids.map((id, index) => ({ id, bytes: 32, primary: index === 0 })),
      })
    },
  )

  test.each([
    ['remove', oldId],
    ['use', newId],
  ])('`keys %s` does not warn of a change that the agent refuses', async (verb, id) => {
    const [a] = await pair([OLD], [OLD])
    expect(await a.command('keys', verb, id)).toMatchObject({ exitCode: 1, stderr: '' })
  })

  test.each([
    ['y\n', { exitCode: 0, isAsked: true, isChanged: true }],
    ['\n', { exitCode: 1, isAsked: true, isChanged: false }],
    ['', { exitCode: 1, isAsked: true, isChanged: false }],
  ])('the answer %j at a terminal gives %j', async (typed, expected) => {
    const [a] = await pair([OLD, NEW], [OLD])
    expect(await useAtTerminal(a, typed)).toEqual(expected)
  })

  test.each([
    ['asks for JSON', { flags: ['-o', 'json'] }],
    ['captures stdout', { flags: ['-o', 'table'], change: (io) => (io.stdout.isTTY = false) }],
    ['redirects stderr', { change: (io) => (io.stderr.isTTY = false) }],
    ['redirects stdin', { change: (io) => (io.stdin.isTTY = false) }],
    ['runs in CI', { change: (io) => (io.environment.CI = 'true') }],
  ])('a script at a terminal is not asked if it %s', async (_, options) => {
    const [a] = await pair([OLD, NEW], [OLD])
    const expected = { exitCode: 0, isAsked: false, isChanged: true }
    expect(await useAtTerminal(a, 'n\n', options)).toEqual(expected)
  })
})

test.each([
  [false, ['degraded unencrypted']],
  [true, []],
])(
  'With gossipVerifyIncoming=%s, the diagnosis reports %j, and the log warns only if unencrypted traffic is accepted',
  async (isOn, codes) => {
    const { get, stop } = await agent('--key', OLD, '--set', `gossipVerifyIncoming=${isOn}`)
    expect(
      (await get('/v1/view')).verdicts.map(({ code, subject }) => `${code} ${subject}`),
    ).toEqual(codes)
    expect((await stop()).includes('accepts unencrypted')).toBe(!isOn)
  },
)
