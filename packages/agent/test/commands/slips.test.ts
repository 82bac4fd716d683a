// Slips in a command line or a configuration file must not lose or change anything in silence.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { checkJsonIsExact } from '../../src/configuration/as-typed.ts'
import { keyId, readKey } from '../../src/configuration/key.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { listening } from './listening.ts'
import { run } from './run.ts'

const [OLD, NEW] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))

/** Runs `agent --check`, and returns the values in effect by their names too. */
async function check(words, environment = {}) {
  const ran = await run(['agent', '--check', ...words], fakeProcessIo({ environment }))
  const { values = [], settings = [] } = JSON.parse(ran.stdout || '{}')
  const pairs = [...values, ...settings].map(({ name, value }) => [name, value])
  return { ...ran, values: Object.fromEntries(pairs) }
}

function configs(...contents) {
  return contents.flatMap((content) => {
    const path = join(temporaryDirectory(), 'hearsay.json')
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content))
    return ['--config', path]
  })
}

describe('Of several configuration files,', () => {
  test.each([
    ['each applies', { label: 'shop' }, { name: 'a' }, { label: 'shop', name: 'a' }],
    ['the later one overrides a value', { label: 'a' }, { label: 'b' }, { label: 'b' }],
    ['the lists add up', { join: ['a'] }, { join: 'b' }, { join: ['a', 'b'] }],
    ['an empty list changes nothing', { name: 'a' }, { name: [] }, { name: 'a' }],
    [
      'the pairs merge by name',
      { set: { gossipNodes: 5, indirectChecks: 5 } },
      { set: { gossipNodes: 6 } },
      { gossipNodes: 6, indirectChecks: 5 },
    ],
    [
      'the later gossip key replaces the earlier one',
      { key: OLD },
      { key: NEW },
      { key: [`(hidden, id ${keyId(readKey(NEW))})`] },
    ],
  ])('%s', async (_, first, second, values) => {
    expect(await check(configs(first, second))).toMatchObject({ values, stderr: '' })
  })

  test('the one in HEARSAY_CONFIG is replaced by --config, with a warning', async () => {
    const [, HEARSAY_CONFIG] = configs({ label: 'shop' })
    expect((await check(configs({}), { HEARSAY_CONFIG })).stderr).toContain(
      'HEARSAY_CONFIG is ignored',
    )
  })

  test('one with an empty name is refused', async () => {
    expect((await check(['--config', ''])).exitCode).toBe(2)
  })
})

describe('A repeated flag', () => {
  test.each([
    ['agent --check --data-dir a --data-dir b', '--data-dir'],
    ['agent --check --token secret-a --token secret-b', '--token'],
    ['kv export --prefix a --prefix b', '--prefix'],
    ['kv put k --file a --file b', '--file'],
  ])('is refused in `%s`', async (line, flag) => {
    const { failure } = await run(line.split(' '))
    expect(failure?.message).toBe(`${flag} is given 2 different values; expected one.`)
  })

  test.each([
    ['agent --check --name a --name b', /^--name is given more than once/],
    ['agent --check --meta a=1 --meta a=2', /^--meta a is given more than once/],
    ['agent --check --set gossipNodes=4 --set gossipNodes=5', /^--set gossipNodes is given more/],
    ['keygen --bytes 16 --bytes 32', /^--bytes is given more than once/],
    ['agent --check --label a --label a --meta a=1 --meta b=1 --join a --join b', /^$/],
  ])('in `%s` prints %s', async (line, warning) => {
    expect((await run(line.split(' '))).stderr).toMatch(warning)
  })

  test('in two variables gets a warning', async () => {
    const { stderr } = await check([], { HEARSAY_JOIN: 'a', HEARSAY_MEMBERS: 'b' })
    expect(stderr).toBe('HEARSAY_MEMBERS is ignored, because HEARSAY_JOIN is set too.\n')
  })

  test('in one file is refused', async () => {
    const { failure } = await check(configs('{"label": "a", "label": "b"}'))
    expect(failure?.message).toContain('has "label" twice')
  })
})

test.each([
  ['agent --check --data-dir --require-join', '--data-dir'],
  ['agent --check --token --key=secret', '--token'],
  ['kv put k v --if-version --if-absent', '--if-version'],
])('In `%s`, the next flag is not taken for the missing value', async (line, flag) => {
  const { failure } = await run(line.split(' '))
  expect(failure?.message).toBe(`${flag} is followed by another flag; expected a value.`)
})

describe('A path', () => {
  function home() {
    const folder = temporaryDirectory()
    for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, folder)
    onTestFinished(() => void vi.unstubAllEnvs())
    return folder
  }

  test('that begins with ~ is in the home folder', async () => {
    const folder = home()
    writeFileSync(join(folder, 'a.json'), '{"data-dir": "~/data", "keyring-file": "~/keys"}')
    writeFileSync(join(folder, 'keys'), JSON.stringify([OLD]))
    expect((await check(['--config=~/a.json'])).values).toMatchObject({
      'data-dir': join(folder, 'data'),
      'keyring-file': join(folder, 'keys'),
    })
  })

  test('in the operand of `kv apply`, `kv export` and `kv import` is expanded too', async () => {
    writeFileSync(join(home(), 'a.json'), '{"a": 1}')
    const { ask } = await listening()
    for (const line of ['apply ~/a.json --prefix p/', 'export ~/keys', 'import ~/keys'])
      expect((await ask(['kv', ...line.split(' ')])).failure).toBeUndefined()
  })

  test("that begins with another user's ~ is refused", async () => {
    expect((await check(['--data-dir', '~ann/data'])).failure?.message).toContain('a full path')
  })

  test('is refused if a folder that is named ~ has it', async () => {
    const [folder, before] = [temporaryDirectory(), process.cwd()]
    mkdirSync(join(folder, '~/data'), { recursive: true })
    process.chdir(folder)
    const { failure } = await check(['--data-dir', '~/data']).finally(() => process.chdir(before))
    expect(failure?.message).toContain('./~/data')
  })

  test('of the data directory is made absolute', async () => {
    expect((await check(['--data-dir', 'data'])).values['data-dir']).toBe(resolve('data'))
  })
})

describe('`kv put`', () => {
  async function put(words, stdin) {
    const { ask } = await listening()
    await ask(['kv', 'put', 'k', 'old'])
    const { exitCode } = await ask(['kv', 'put', 'k', ...words], stdin)
    return [exitCode, (await ask(['kv', 'get', 'k'])).stdout]
  }

  test.each([
    [[], ''],
    [['@web.json'], ''],
  ])('with %j and the input %j is refused, and keeps the value', async (words, stdin) => {
    expect(await put(words, stdin)).toEqual([2, 'old'])
  })

  test.each([
    [[], '@piped', '@piped'],
    [[''], 'unread', ''],
    [['-'], '', ''],
    [['ann@example.com'], '', 'ann@example.com'],
  ])('with %j and the input %j stores %j', async (words, stdin, value) => {
    expect(await put(words, stdin)).toEqual([0, value])
  })
})

test.each([
  [['broadcast'], 'There is no message.'],
  [['keys', 'add', '-'], 'There is no key on stdin.'],
  [['keys', 'use', ''], 'The key is empty.'],
  [['map', 'set', 'users', 'ann', '{"id":9007199254740993}'], 'would become'],
])('%j with an empty input is refused with "%s"', async (words, text) => {
  const { failure } = await (await listening()).ask(words, '')
  expect(failure).toMatchObject({ exitCode: 2, message: expect.stringContaining(text) })
})

test('A token with a letter outside ASCII, which no browser can send, is refused at the start', async () => {
  const { failure } = await run(
    ['agent'],
    fakeProcessIo({ environment: { HEARSAY_TOKEN: 'größe' } }),
  )
  expect(failure?.message).toMatch(/^HEARSAY_TOKEN is a value that is not shown; .* ASCII/)
})

describe('Bytes that are not UTF-8', () => {
  test.each([
    [['kv', 'put', 'B\ufffdr', 'text'], 'Argument 3'],
    [['kv', 'put', 'key', 'Gr\ufffd\ufffde'], 'Argument 4'],
    [['map', 'set', 'flags', 'B\ufffdr', '1'], 'Argument 4'],
  ])('are refused in %j', async (words, source) => {
    expect((await run(words)).failure?.message).toContain(`${source} is not UTF-8`)
  })

  test('are refused in a variable', async () => {
    const { failure } = await check([], { HEARSAY_NAME: 'B\ufffdr' })
    expect(failure?.message).toContain('HEARSAY_NAME is not UTF-8')
  })
})

describe('JSON', () => {
  test.each([
    '9007199254740993',
    '{"id": [12345678901234567890]}',
    '0.12345678901234567891',
    '1e400',
    '1e-400',
    '{"a": 1, "\\u0061": 2}',
  ])('is refused if parsing changes %s', (json) => {
    expect(() => checkJsonIsExact(json, 'It')).toThrow(/would become|twice/)
  })

  test.each([
    '[9007199254740991, 1.0, 1.50, 1E3, -0.0, 0.1, 1e21, 100000000000000000000000, 1.5e-7]',
    '["9007199254740993", "\\"9007199254740993", "\\\\", 1]',
    '[{"a": {"a": 1, "b": "a"}, "b": "}"}, {"a": 1}]',
  ])('is accepted if parsing keeps %s', (json) => {
    expect(() => checkJsonIsExact(json, 'It')).not.toThrow()
  })

  test.each([
    ['pub', 'news'],
    ['ask', '--any', 'stock'],
  ])('with a 64-bit id is refused by `%s`', async (...words) => {
    const { failure } = await (await listening()).ask([...words, '{"id":9007199254740993}'])
    expect(failure?.message).toContain('would become 9007199254740992')
  })

  test.each([
    ['{"meta": {"version": 1.10}}', 2],
    ['{"token": 123456789012345678901234567890}', 2],
    ['{"meta": {"version": 1.1}, "port": 4001.0}', 0],
  ])('in the configuration file %s exits with %i', async (json, exitCode) => {
    expect((await check(configs(json))).exitCode).toBe(exitCode)
  })
})
