// @module-tag slow
// @module-tag all-only
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Memberlist } from '@hearsay/memberlist'
import { describe, expect, onTestFinished, test } from 'vitest'
import { keyId, readKey } from '../../src/configuration/key.ts'
import { run } from '../commands/run.ts'
import { eventually, started } from './started.ts'

const [OLD, NEW] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))
const shown = (key) => `(hidden, id ${keyId(readKey(key))})`

function disk() {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-keys-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return ['--data-dir', folder]
}

/** A data directory with saved keys, but no record of the given ones. */
function diskWith(...keys) {
  const data = disk()
  writeFileSync(join(data[1], 'keyring.json'), JSON.stringify(keys))
  return data
}

const given = (keys) => keys.flatMap((key) => ['--key', key])
const agent = (...flags) => started(flags, { HEARSAY_IN_MEMORY: 'true' })

test('An agent with the wrong gossip key does not become ready until it gets the right key, even if a client has written to it', async () => {
  const seed = await agent('--key', OLD)
  await seed.put('price')
  const refused = await agent('--key', NEW, '--join', seed.gossip)
  await refused.put('own')
  await refused.reaches({
    reasons: [{ code: 'wrong-key', text: expect.stringContaining(seed.gossip) }],
  })
  expect((await refused.command('keys', 'add', OLD)).exitCode).toBe(0)
  expect((await refused.command('keys', 'use', OLD)).exitCode).toBe(0)
  await refused.reaches({ status: 'ready' })
  expect(await refused.get('/v1/kv/price')).toBe(42)
  expect(await refused.stop()).not.toContain('in memory')
  expect(await seed.stop()).toContain('stops with 2 keys in memory')
})

test('Without a record of the given keys, an agent uses its saved gossip key instead of --key, and becomes ready with its stored data even if the cluster rejects that key', async () => {
  const data = disk()
  const first = await agent('--key', OLD, ...data)
  await first.put('price')
  expect(await first.stop()).not.toContain('in memory')
  rmSync(join(data[1], 'given-key-ids.json'))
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
  'An agent without a record of its given keys that has missed %s of a rotation rejoins after the command that doctor prints',
  async (_, saved) => {
    const data = disk()
    const first = await agent(...saved.flatMap((key) => ['--key', key]), ...data)
    await first.put('own')
    await first.stop()
    rmSync(join(data[1], 'given-key-ids.json'))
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
  const data = diskWith(NEW)
  const seed = await agent('--key', NEW)
  const { command, get } = await agent('--key', OLD, '--join', seed.gossip, ...data)
  await eventually(async () => expect((await get('/v1/keys?members')).members).toHaveLength(1))
  const { stderr } = await command('keys', 'use', keyId(readKey(OLD)), '--force')
  expect(stderr).toContain(`go back with \`hearsay keys use ${keyId(readKey(NEW))}`)
})

test('The id of the given key is refused again once that key has been used and removed', async () => {
  const data = diskWith(OLD)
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
    const a = await agent('--name', 'a', ...given(keysOfA), ...disk())
    const b = await agent('--name', 'b', '--join', a.gossip, ...given(keysOfB), ...disk())
    await eventually(async () => expect((await a.get('/v1/keys?members')).members).toHaveLength(1))
    return [a, b]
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
    '`keys %s` that comes too early fails and changes nothing, unless it has --force',
    async (verb, key, ofA, ofB, warning, ids) => {
      const [a] = await pair(ofA, ofB)
      const before = await a.get('/v1/keys')
      expect((await a.command('keys', verb, key)).failure).toMatchObject({
        exitCode: 1,
        message: expect.stringContaining(warning),
        hint: expect.stringContaining('--force'),
      })
      expect(await a.get('/v1/keys')).toEqual(before)
      const { exitCode, stderr, stdout } = await a.command('keys', verb, key, '--force')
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
})

test('`keys use` names a member that cannot report its keys', async () => {
  const { command, get, gossip } = await agent('--key', OLD)
  const bind = { host: '127.0.0.1', port: 0 }
  const plain = await Memberlist.create({ name: 'plain', secretKey: OLD, bind })
  onTestFinished(() => plain.shutdown())
  await plain.join([gossip])
  await eventually(async () => expect((await get('/v1/keys?members')).unasked).toEqual(['plain']))
  expect((await command('keys', 'use', NEW)).stderr).toContain('plain could not be asked')
})

test('An agent that cannot save its keys names the setting to change, once they differ from it', async () => {
  const { command, get } = await started([], { HEARSAY_KEY: OLD })
  const ids = [keyId(readKey(OLD))]
  expect((await get('/v1/keys')).restartsWith).toEqual({ setting: 'HEARSAY_KEY', ids })
  expect((await command('keys', 'list')).stderr).toBe('')
  for (const words of [['add', NEW], ['use', NEW], ['remove', OLD], ['list']])
    expect((await command('keys', ...words)).stderr).toContain('current keys in HEARSAY_KEY')
})

describe('At a restart with a data directory,', () => {
  const THIRD = Buffer.alloc(32, 3).toString('base64')
  const rotation = [`add ${NEW}`, `use ${NEW}`, `remove ${OLD}`]

  /** Starts an agent with each list of keys in turn, and runs the commands at the first. */
  async function restarted(commands, ...starts) {
    const data = disk()
    let last: object | undefined
    for (const keys of starts) {
      const check = await run(['agent', '--check', '-o', 'json', ...given(keys), ...data])
      const { command, get, stop } = await agent(...given(keys), ...data)
      const ids = (await get('/v1/keys')).keys.map(({ id }) => `(hidden, id ${id})`)
      expect(JSON.parse(check.stdout).values.find(({ name }) => name === 'key').value).toEqual(ids)
      if (last === undefined) for (const line of commands) await command('keys', ...line.split(' '))
      last = { ids, log: await stop() }
    }
    return last
  }

  test.each([
    ['a new given key replaces the saved one', [], [[OLD], [NEW]], [NEW]],
    ['an unchanged setting does not undo a rotation', rotation, [[OLD], [OLD]], [NEW]],
    ['a setting does not cut short a rotation', [`add ${NEW}`], [[OLD], [NEW]], [OLD, NEW]],
    ['the replacement lasts', [], [[OLD], [NEW], []], [NEW]],
    ['a new given key replaces a rotated one', rotation, [[OLD], [THIRD]], [THIRD]],
    [
      'a new order of the given keys applies',
      [],
      [
        [OLD, NEW],
        [NEW, OLD],
      ],
      [NEW, OLD],
    ],
    ['a key that is no longer given is dropped', [], [[NEW, OLD], [NEW]], [NEW]],
    ['nor does it after a start without a key', rotation, [[OLD], [], [OLD]], [NEW]],
  ])('%s', async (_, commands, starts, keys) => {
    expect((await restarted(commands, ...starts)).ids).toEqual(keys.map(shown))
  })

  test.each([
    [[], '--key has changed, so its gossip keys'],
    [[`use ${NEW}`], 'To finish a rotation'],
  ])('a changed setting after the commands %j logs "%s"', async (commands, text) => {
    expect((await restarted(commands, [OLD], [NEW])).log).toContain(text)
  })

  test('the first line of the log names the directory', async () => {
    const data = disk()
    const { stop } = await started(data, { HEARSAY_UNKNOWN: '1' })
    expect((await stop()).split('\n')[0]).toContain(data[1])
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
